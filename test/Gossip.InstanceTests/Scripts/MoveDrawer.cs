using System.Globalization;
using Gossip.InstanceTests.World;

namespace Gossip.InstanceTests.Scripts;

/// <summary>Draws a script in which the entries move between the store and memory, and faults hit the moves.</summary>
internal sealed class MoveDrawer(int seed)
{
    /// <summary>One seed in this many has such a script.</summary>
    public const int Rarity = 11;

    private readonly Random _random = new(seed);
    private readonly List<string> _steps = [];

    /// <summary>The machines of the instances with the store. The first of them copies the entries.</summary>
    private string _withStore = "";

    /// <summary>The machines of the instances without it.</summary>
    private string _without = "";

    /// <summary>Whether a move can begin. If the last instance with the store ends before that, the deployment is no rolling one.</summary>
    private bool _canMove;

    /// <summary>Whether the role is Shared, with which the manual allows no full shutdown while the entries are in memory.</summary>
    private bool _isShared;

    public Script Draw(bool hasCachedName)
    {
        Layout layout = Pick([.. Layout.All]);
        _withStore = Pick("a", "ab", "ab", "abc", "abc");
        _without = Pick("e", "e", "de");
        AddSometimes($"dns:{Pick(2, 5, 15, 30)}", hasCachedName ? 1 : 0);
        _steps.Add("store");
        _isShared = Chance(0.5);
        AddSometimes("role:Shared", _isShared ? 1 : 0);
        AddSometimes("unowned", 0.3);
        _canMove = !Chance(0.12);
        AddSometimes("nolist", _canMove ? 0 : 1);
        AddSometimes("busy", 0.3);
        AddSometimes($"latency:{Pick(3, 10, 25, 25)}", 0.7);
        AddSometimes($"container:{Site.MachineNames}", 0.25);

        if (Chance(0.15))
        {
            BeginWithoutStore();
        }
        else
        {
            Start("start", _withStore);
            LeaveStore(hasFault: Chance(0.75));
        }

        ReturnToStore(hasFault: Chance(0.55));
        if (Chance(0.25))
        {
            LeaveStore(hasFault: Chance(0.6));
        }

        return new Script(layout, seed, _steps);
    }

    private void BeginWithoutStore()
    {
        Start("lone", _without);
        Start("start", _withStore);
    }

    private void Start(string step, string machines)
    {
        foreach (char machine in machines)
        {
            _steps.AddRange([$"{step}:{machine}", "ready"]);
        }

        _steps.Add($"wait:{Pick(1.2, 2, 6)}");
    }

    private void LeaveStore(bool hasFault)
    {
        if (!hasFault)
        {
            _steps.AddRange([$"bare:{_without}", "ready", Wait(2)]);
        }
        else if (Chance(0.2))
        {
            StartAlone();
        }
        else
        {
            _steps.Add($"bare:{_without}");
            string moment = Pick("link", "link", "list", "list", "copied");
            _steps.Add(moment == "link" ? After(moment, _without) : After(moment));
            Disturb(mayEndAll: _canMove && moment != "link");
        }

        _steps.Add("check");
    }

    /// <summary>One instance without the store reaches no other. Meanwhile a second one may cause the move.</summary>
    private void StartAlone()
    {
        _steps.AddRange([$"cut:{_without[0]}", $"lone:{_without[0]}", Wait(Pick(8, 25))]);
        if (_without.Length > 1)
        {
            _steps.AddRange([$"lone:{_without[1]}", Wait(8)]);
        }
    }

    private void ReturnToStore(bool hasFault)
    {
        _steps.Add($"term:{_without}");
        if (hasFault)
        {
            _steps.Add(Pick(After("end", _without), After("trial"), After("trial"), After("list"), After("copied")));
            Disturb(mayEndAll: !_isShared);
        }

        _steps.AddRange(["check", "wait:8", "check"]);
    }

    /// <summary>A fault begins within moments, and lasts for a while.</summary>
    private void Disturb(bool mayEndAll)
    {
        AddSometimes(Wait(Pick(0.02, 0.1, 0.3, 1.5)), 0.75);
        string copier = _withStore[..1];
        string hit = Pick(copier, copier, One(_withStore), _withStore[^1..], One(_without));
        string side = Chance(0.3) ? hit + One(_withStore + _without) : hit;
        string fault = Pick($"cut:{side}", $"cut:{side}", $"sever:{hit}", $"abort:{hit}", $"pause:{hit}", $"pause:{hit}", "outage", "end");
        if (fault == "end")
        {
            End(hit == _withStore && !mayEndAll ? One(_without) : hit);
            return;
        }

        _steps.AddRange([fault, Chance(0.35) ? "wait:21" : Wait(Pick(1, 4, 12))]);
    }

    /// <summary>The platform replaces an instance with the store that has crashed or stopped.</summary>
    private void End(string machine)
    {
        _steps.AddRange([Pick($"kill:{machine}", $"term:{machine}:0"), "gone", Wait(4)]);
        if (_withStore.Contains(machine, StringComparison.Ordinal))
        {
            _steps.Add($"start:{machine}");
        }
    }

    private static string After(string moment, string machines = Site.MachineNames) => $"after:{machines}:{moment}";

    private string Wait(double most) => string.Create(CultureInfo.InvariantCulture, $"wait:{most * _random.NextDouble():0.###}");

    private void AddSometimes(string step, double chance)
    {
        if (Chance(chance))
        {
            _steps.Add(step);
        }
    }

    private string One(string machines) => $"{Pick([.. machines])}";

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private bool Chance(double chance) => _random.NextDouble() < chance;
}
