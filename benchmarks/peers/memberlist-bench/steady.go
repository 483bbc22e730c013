package main

import (
	"flag"
	"fmt"
	"math/rand"
	"time"
)

const warmUpTurns = 2

// steady prints the seconds until all members know of each change, while changes go on, and the processor time for that.
func steady(arguments []string) {
	count := flag.Int("nodes", 40, "how many nodes the cluster has")
	rate := flag.Int("rate", 20, "how many changes the cluster has in a second")
	seconds := flag.Int("seconds", 10, "how long a turn lasts; two warm up, and three are measured")
	exitOn(flag.CommandLine.Parse(arguments))
	nodes, all := form(*count, 0)
	random, version := rand.New(rand.NewSource(0)), 0
	var made [warmUpTurns + loadTurns][]*change
	var cpu [warmUpTurns + loadTurns]float64
	for turn := range made {
		before, started := usageNow(), time.Now()
		for i := 1; i <= *rate**seconds; i++ {
			version++
			one, meta := nodes[random.Intn(*count)], fmt.Sprintf("%04x", version)
			made[turn] = append(made[turn], all.expect(one, func(seen event) bool { return seen.meta >= meta }))
			one.meta.Store(meta)
			go func() { exitOn(one.list.UpdateNode(0)) }()
			time.Sleep(time.Until(started.Add(time.Duration(i) * time.Second / time.Duration(*rate))))
		}
		cpu[turn] = usageNow().since(before).cpu.Seconds() * 1000 / time.Since(started).Seconds() / float64(*count)
	}
	for turn := warmUpTurns; turn < len(made); turn++ {
		for _, c := range made[turn] {
			fmt.Printf("{\"n\":%d,\"rate\":%d,\"known_s\":%.6f,\"cpu_ms\":%.3f}\n", *count, *rate, c.wait().Seconds(), cpu[turn])
		}
	}
}
