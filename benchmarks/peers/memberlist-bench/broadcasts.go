package main

import (
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

const (
	broadcastBytes    = 200
	broadcastPatience = 2 * time.Second
	steadyShare       = 0.99
)

// payload is a broadcast that replaces no other.
type payload []byte

func (p payload) Invalidates(memberlist.Broadcast) bool { return false }
func (p payload) Message() []byte                       { return p }
func (p payload) Finished()                             {}
func (p payload) UniqueBroadcast()                      {}

// delivery is a broadcast on its way to all nodes.
type delivery struct {
	sent      time.Time
	took      time.Duration
	receivers int
}

// ledger holds all broadcasts by their number.
type ledger struct {
	sync.Mutex
	all    []*delivery
	others int
}

// relay is a node that receives each broadcast once, and passes it on.
type relay struct {
	observer
	queue  memberlist.TransmitLimitedQueue
	seen   sync.Map
	ledger *ledger
}

func (r *relay) GetBroadcasts(overhead, limit int) [][]byte {
	return r.queue.GetBroadcasts(overhead, limit)
}

func (r *relay) NotifyMsg(message []byte) {
	if !r.spread(message) {
		return
	}
	r.ledger.Lock()
	defer r.ledger.Unlock()
	d := r.ledger.all[binary.LittleEndian.Uint32(message)]
	if took := time.Since(d.sent); took < broadcastPatience {
		if d.receivers++; d.receivers == r.ledger.others {
			d.took = took
		}
	}
}

// spread queues a message if it is new, and tells whether it was.
func (r *relay) spread(message []byte) bool {
	_, known := r.seen.LoadOrStore(binary.LittleEndian.Uint32(message), true)
	if !known {
		r.queue.QueueBroadcast(append(payload(nil), message...))
	}
	return !known
}

// broadcasts lets all members broadcast at a rising rate, until the cluster no longer keeps up.
func broadcasts(arguments []string) {
	count := flag.Int("nodes", 20, "how many nodes the cluster has")
	seconds := flag.Int("seconds", 3, "how long each of a rate's turns lasts")
	rates := flag.String("rates", "5,100,1000", "the broadcasts of the cluster in a second, rising, with commas between them")
	exitOn(flag.CommandLine.Parse(arguments))
	book := &ledger{others: *count - 1}
	var nodes []*relay
	for i := 0; i < *count; i++ {
		node := &relay{ledger: book}
		node.meta.Store("")
		config := configure(fmt.Sprintf("node-%d", i), 0)
		config.Delegate = node
		node.queue.RetransmitMult = config.RetransmitMult
		node.queue.NumNodes = func() int { return *count }
		list, err := memberlist.Create(config)
		exitOn(err)
		node.list = list
		nodes = append(nodes, node)
	}
	// A second join gives each node all members.
	for round := 0; round < 2; round++ {
		for _, node := range nodes[1:] {
			exitOn(node.join(&nodes[0].observer))
		}
	}
	time.Sleep(3 * time.Second)
	for _, text := range strings.Split(*rates, ",") {
		rate, err := strconv.Atoi(text)
		exitOn(err)
		if book.measure(nodes, rate, *seconds) < steadyShare {
			return
		}
	}
}

// measure prints the figures of one rate, and returns the share of deliveries that came in time.
func (l *ledger) measure(nodes []*relay, rate, seconds int) float64 {
	random, message := rand.New(rand.NewSource(int64(rate))), make([]byte, broadcastBytes)
	perTurn := rate * seconds
	var cpu []time.Duration
	first, before, started := len(l.all), usageNow(), time.Now()
	for i := 0; i < perTurn*loadTurns; i++ {
		time.Sleep(time.Until(started.Add(time.Duration(i) * time.Second / time.Duration(rate))))
		random.Read(message)
		binary.LittleEndian.PutUint32(message, uint32(first+i))
		l.Lock()
		l.all = append(l.all, &delivery{sent: time.Now(), took: broadcastPatience})
		l.Unlock()
		nodes[random.Intn(len(nodes))].spread(message)
		if (i+1)%perTurn == 0 {
			cpu = append(cpu, usageNow().since(before).cpu)
			before = usageNow()
		}
	}
	time.Sleep(broadcastPatience)

	l.Lock()
	defer l.Unlock()
	var times []float64
	var delivered, complete float64
	for _, d := range l.all[first:] {
		times = append(times, d.took.Seconds()*1000)
		delivered += float64(d.receivers)
		if d.receivers == l.others {
			complete++
		}
	}
	due := float64(len(times) * l.others)
	// The times are those of the turn. The shares are those of all turns, so that a median hides no loss.
	for turn, used := range cpu {
		own := times[turn*perTurn:][:perTurn]
		sort.Float64s(own)
		fmt.Printf(`{"n":%d,"rate":%d,"median_ms":%.3f,"cpu_us":%.1f,"complete":%.5f,"delivered":%.5f,"peak_mb":%.0f}`+"\n",
			len(nodes), rate, own[perTurn/2], used.Seconds()*1e6/float64(perTurn*l.others),
			complete/float64(len(times)), delivered/due, peakMegabytes())
	}
	return delivered / due
}
