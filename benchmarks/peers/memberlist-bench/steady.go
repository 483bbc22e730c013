package main

import (
	"flag"
	"fmt"
	"math"
	"math/rand"
	"time"
)

// change is a change of metadata on its way to all nodes.
type change struct {
	subject string
	version string
	started time.Time
	aware   int
	known   time.Duration
}

// look tells whether all nodes have this change or a later one, or the time for that is over.
func (c *change) look(nodes []*observer) bool {
	for c.aware < len(nodes) {
		if meta, _ := nodes[c.aware].known.Load(c.subject); meta == nil || meta.(string) < c.version {
			break
		}
		c.aware++
	}
	if elapsed := time.Since(c.started); c.known == 0 && (c.aware == len(nodes) || elapsed > newsPatience) {
		c.known = elapsed
	}
	return c.known != 0
}

func stillOpen(changes []*change, nodes []*observer) (open []*change) {
	for _, c := range changes {
		if !c.look(nodes) {
			open = append(open, c)
		}
	}
	return open
}

// steady prints the seconds until all members know of each change, while changes go on, and the processor time for that.
func steady(arguments []string) {
	count := flag.Int("nodes", 40, "how many nodes the cluster has")
	rate := flag.Int("rate", 20, "how many changes the cluster has in a second")
	seconds := flag.Int("seconds", 10, "how long to warm up, and then to measure")
	exitOn(flag.CommandLine.Parse(arguments))
	nodes := form(*count, 0)
	random, version := rand.New(rand.NewSource(0)), 0
	run := func() (made []*change) {
		var open []*change
		for started := time.Now(); len(made) < *rate**seconds; time.Sleep(4 * time.Millisecond) {
			for float64(len(made)) < math.Min(time.Since(started).Seconds(), float64(*seconds))*float64(*rate) {
				version++
				one := nodes[random.Intn(*count)]
				c := &change{subject: one.name, version: fmt.Sprintf("%04x", version), started: time.Now()}
				one.meta.Store(c.version)
				go func() { exitOn(one.list.UpdateNode(0)) }()
				made, open = append(made, c), append(open, c)
			}
			open = stillOpen(open, nodes)
		}
		return made
	}

	run()
	before, started := usageNow(), time.Now()
	changes := run()
	cpu := usageNow().since(before).cpu.Seconds() * 1000 / time.Since(started).Seconds() / float64(*count)
	for open := changes; len(open) > 0; open = stillOpen(open, nodes) {
		time.Sleep(4 * time.Millisecond)
	}
	for _, c := range changes {
		fmt.Printf("{\"n\":%d,\"rate\":%d,\"known_s\":%.4f,\"cpu_ms\":%.3f}\n", *count, *rate, c.known.Seconds(), cpu)
	}
}
