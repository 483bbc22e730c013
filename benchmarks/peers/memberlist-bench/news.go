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

const newsPatience = 120 * time.Second

// observer is a node that keeps the metadata of its live members.
type observer struct {
	list  *memberlist.Memberlist
	name  string
	meta  atomic.Value
	known sync.Map
}

func (o *observer) NodeMeta(int) []byte             { return []byte(o.meta.Load().(string)) }
func (o *observer) NotifyMsg([]byte)                {}
func (o *observer) GetBroadcasts(int, int) [][]byte { return nil }
func (o *observer) LocalState(bool) []byte          { return nil }
func (o *observer) MergeRemoteState([]byte, bool)   {}
func (o *observer) NotifyJoin(n *memberlist.Node)   { o.known.Store(n.Name, string(n.Meta)) }
func (o *observer) NotifyUpdate(n *memberlist.Node) { o.NotifyJoin(n) }
func (o *observer) NotifyLeave(n *memberlist.Node)  { o.known.Delete(n.Name) }

func observe(name string) *observer {
	o := &observer{name: name}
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
func form(count, seed int) (nodes []*observer) {
	for i := 0; i < count; i++ {
		nodes = append(nodes, observe(fmt.Sprintf("node-%d-%d", seed, i)))
	}
	// A second join gives each node all members.
	for turn := 0; turn < 2; turn++ {
		for _, node := range nodes[1:] {
			exitOn(node.join(nodes[0]))
		}
	}
	time.Sleep(5 * time.Second)
	return nodes
}

func measureNews(count, rounds, seed int) {
	nodes := form(count, seed)
	random := rand.New(rand.NewSource(int64(seed)))
	timeChange := func(change func() error, subject *observer, wanted interface{}) {
		time.Sleep(time.Duration(600+random.Intn(400)) * time.Millisecond)
		started, done := time.Now(), make(chan error)
		go func() { done <- change() }()
		for i := 0; i < count && time.Since(started) < newsPatience; {
			if meta, _ := nodes[i].known.Load(subject.name); meta == wanted {
				i++
			} else {
				time.Sleep(4 * time.Millisecond)
			}
		}
		fmt.Printf("{\"n\":%d,\"known_s\":%.4f}\n", count, time.Since(started).Seconds())
		exitOn(<-done)
	}
	for round := 0; round < rounds; round++ {
		one, guest := nodes[random.Intn(count)], observe(fmt.Sprintf("guest-%d-%d", seed, round))
		one.meta.Store(fmt.Sprint(round))
		timeChange(func() error { return one.list.UpdateNode(newsPatience) }, one, fmt.Sprint(round))
		timeChange(func() error { return guest.join(one) }, guest, "")
		timeChange(func() error { return guest.list.Leave(newsPatience) }, guest, nil)
		exitOn(guest.list.Shutdown())
	}
}
