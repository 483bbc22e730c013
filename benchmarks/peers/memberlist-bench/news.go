package main

import (
	"flag"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
)

// observer is a node that reports its events.
type observer struct {
	list    *memberlist.Memberlist
	name    string
	meta    atomic.Value
	changes *changes

	departures atomic.Int64
}

func (o *observer) NodeMeta(int) []byte             { return []byte(o.meta.Load().(string)) }
func (o *observer) NotifyMsg([]byte)                {}
func (o *observer) GetBroadcasts(int, int) [][]byte { return nil }
func (o *observer) LocalState(bool) []byte          { return nil }
func (o *observer) MergeRemoteState([]byte, bool)   {}
func (o *observer) NotifyJoin(n *memberlist.Node) {
	o.changes.note(o, n.Name, event{live: true, meta: string(n.Meta)})
}
func (o *observer) NotifyUpdate(n *memberlist.Node) { o.NotifyJoin(n) }
func (o *observer) NotifyLeave(n *memberlist.Node) {
	o.departures.Add(1)
	o.changes.note(o, n.Name, event{})
}

func observe(name string, all *changes) *observer {
	o := &observer{name: name, changes: all}
	o.meta.Store("")
	config := configure(name, 0)
	config.Delegate, config.Events = o, o
	list, err := memberlist.Create(config)
	exitOn(err)
	o.list = list
	return o
}

func (o *observer) join(seed *observer) error {
	_, err := o.list.Join([]string{seed.list.LocalNode().Address()})
	return err
}

// news prints the seconds until all members know of each change. In turn, metadata changes, a member joins, and it leaves.
func news(arguments []string) {
	count := flag.Int("nodes", 6, "how many nodes each cluster has")
	clusters := flag.Int("clusters", 1, "how many clusters run side by side")
	rounds := flag.Int("rounds", 5, "how often each cluster has the three changes")
	exitOn(flag.CommandLine.Parse(arguments))
	var all sync.WaitGroup
	for seed := 0; seed < *clusters; seed++ {
		all.Add(1)
		go func(seed int) {
			defer all.Done()
			measureNews(*count, *rounds, seed)
		}(seed)
	}
	all.Wait()
}

// form starts a cluster, and lets it come to rest.
func form(count, seed int) (nodes []*observer, all *changes) {
	all = &changes{bySubject: map[string][]*change{}}
	for i := 0; i < count; i++ {
		nodes = append(nodes, observe(fmt.Sprintf("node-%d-%d", seed, i), all))
	}
	// A second join gives each node all members.
	for turn := 0; turn < 2; turn++ {
		for _, node := range nodes[1:] {
			exitOn(node.join(nodes[0]))
		}
	}
	time.Sleep(5 * time.Second)
	all.nodes = nodes
	return nodes, all
}

func measureNews(count, rounds, seed int) {
	nodes, all := form(count, seed)
	random := rand.New(rand.NewSource(int64(seed)))
	timeChange := func(change func() error, subject *observer, wanted event) {
		time.Sleep(time.Duration(600+random.Intn(400)) * time.Millisecond)
		expected := all.expect(subject, func(seen event) bool { return seen == wanted })
		exitOn(change())
		fmt.Printf("{\"n\":%d,\"known_s\":%.6f}\n", count, expected.wait().Seconds())
	}
	for round := 0; round < rounds; round++ {
		one, guest := nodes[random.Intn(count)], observe(fmt.Sprintf("guest-%d-%d", seed, round), all)
		one.meta.Store(fmt.Sprint(round))
		timeChange(func() error { return one.list.UpdateNode(newsPatience) }, one, event{live: true, meta: fmt.Sprint(round)})
		timeChange(func() error { return guest.join(one) }, guest, event{live: true})
		timeChange(func() error { return guest.list.Leave(newsPatience) }, guest, event{})
		exitOn(guest.list.Shutdown())
	}
}
