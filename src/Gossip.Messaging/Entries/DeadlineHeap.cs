using System.Diagnostics;

namespace Gossip.Messaging.Entries;

/// <summary>
/// An indexed min-heap of entries by their deadline. Each entry knows its index, so it leaves the heap as soon as it is replaced or
/// removed. A <see cref="PriorityQueue{TElement, TPriority}"/> would keep every former version of a key until that version's deadline.
/// </summary>
internal sealed class DeadlineHeap
{
    /// <summary>
    /// The number of children of each node in the heap. With four, most nodes are leaves, which need not move when their deadline is
    /// extended.
    /// </summary>
    private const int Arity = 4;

    /// <summary>
    /// The number of heap nodes in one page (an array of 4 KiB). The heap grows and shrinks by whole pages, so it is never copied.
    /// </summary>
    private const int PageLength = 256;

    private readonly List<Node[]> _pages = [];

    public int Count { get; private set; }

    /// <summary>The number of nodes for which memory is allocated, whether they are in use or not.</summary>
    public int Capacity => _pages.Count * PageLength;

    /// <summary>The entry at the top of the heap, which has the earliest recorded deadline. The heap must not be empty.</summary>
    public ExpiringEntry First => NodeAt(0).Entry;

    /// <summary>
    /// The earliest deadline in the heap, as recorded when its entry was added or replaced; <see cref="long.MaxValue"/> if the
    /// heap is empty. A read may have extended the entry's own deadline since.
    /// </summary>
    public long FirstDeadline => Count == 0 ? long.MaxValue : NodeAt(0).Deadline;

    public void Add(ExpiringEntry entry)
    {
        if (Count == Capacity)
        {
            _pages.Add(new Node[PageLength]);
        }

        Count++;
        SiftUp(Count - 1, new Node(entry.Deadline, entry));
    }

    /// <summary>
    /// Replaces an entry in the heap with another, and restores the heap order. Passing the same entry twice moves it to the place of its
    /// new deadline.
    /// </summary>
    public void Replace(ExpiringEntry former, ExpiringEntry entry) => Overwrite(IndexOf(former), new Node(entry.Deadline, entry));

    /// <summary>Removes an entry that is in the heap.</summary>
    public void Remove(ExpiringEntry entry)
    {
        int index = IndexOf(entry);
        Count--;
        Node last = NodeAt(Count);
        NodeAt(Count) = default;
        if (index < Count)
        {
            Overwrite(index, last);
        }

        // One empty page stays, so that an entry that comes and goes allocates nothing.
        if (Capacity - Count == 2 * PageLength)
        {
            _pages.RemoveAt(_pages.Count - 1);
        }
    }

    private int IndexOf(ExpiringEntry entry)
    {
        Debug.Assert(entry.HeapIndex < Count && NodeAt(entry.HeapIndex).Entry == entry, "The entry is in this heap.");
        return entry.HeapIndex;
    }

    private void Overwrite(int index, Node node)
    {
        if (node.Deadline < NodeAt(index).Deadline)
        {
            SiftUp(index, node);
        }
        else
        {
            SiftDown(index, node);
        }
    }

    private void SiftUp(int index, Node node)
    {
        while (index > 0)
        {
            int parent = (index - 1) / Arity;
            if (NodeAt(parent).Deadline <= node.Deadline)
            {
                break;
            }

            Store(index, NodeAt(parent));
            index = parent;
        }

        Store(index, node);
    }

    private void SiftDown(int index, Node node)
    {
        while (FindChildBefore(index, node.Deadline) is int child)
        {
            Store(index, NodeAt(child));
            index = child;
        }

        Store(index, node);
    }

    /// <summary>
    /// Returns the index of the node's child with the earliest deadline, if that is before the given deadline; otherwise
    /// <see langword="null"/>.
    /// </summary>
    private int? FindChildBefore(int parent, long deadline)
    {
        int? earliest = null;
        int first = (parent * Arity) + 1;
        int end = Math.Min(first + Arity, Count);
        for (int child = first; child < end; child++)
        {
            long childDeadline = NodeAt(child).Deadline;
            if (childDeadline < deadline)
            {
                earliest = child;
                deadline = childDeadline;
            }
        }

        return earliest;
    }

    private void Store(int index, Node node)
    {
        NodeAt(index) = node;
        node.Entry.HeapIndex = index;
    }

    private ref Node NodeAt(int index) => ref _pages[index / PageLength][index % PageLength];

    /// <summary>
    /// One element of the heap: an entry, and the deadline by which it is sorted. That is a copy, because a reader on another thread can
    /// extend the entry's own deadline at any time.
    /// </summary>
    private readonly record struct Node(long Deadline, ExpiringEntry Entry);
}
