package main

import (
	"encoding/binary"
	"flag"
	"fmt"
	"math/rand"
	"time"

	"github.com/hashicorp/memberlist"
)

// inbox tells each loop that sends when its message has arrived. The first four bytes of a message are the number of its loop.
type inbox struct {
	observer
	arrivals []chan struct{}
}

func (i *inbox) NodeMeta(int) []byte { return nil }

func (i *inbox) NotifyMsg(message []byte) {
	i.arrivals[binary.LittleEndian.Uint32(message)] <- struct{}{}
}

// orders returns the same bytes as in Gossip.ClusterBench.
func orders(length int) []byte {
	states := []string{"open", "paid", "shipped"}
	var text []byte
	random := uint32(1)
	for id := 0; len(text) < length; id++ {
		random = random*1664525 + 1013904223
		text = fmt.Appendf(text, `{"id":%d,"customer":"%08x","state":"%s","cents":%d},`, id, random, states[random%3], random>>16)
	}
	return text[:length]
}

// reliable prints the rate of SendReliable between two members. A message is in flight until the receiver's delegate has it.
func reliable(arguments []string) {
	window := flag.Int("window", 1, "how many messages are in flight")
	bytes := flag.Int("bytes", 100, "the length of each message")
	isJSON := flag.Bool("json", false, "sends orders as JSON, in place of random bytes")
	milliseconds := flag.Int("turn", 2000, "the milliseconds of each turn")
	exitOn(flag.CommandLine.Parse(arguments))
	received := &inbox{}
	for i := 0; i < *window; i++ {
		received.arrivals = append(received.arrivals, make(chan struct{}, 1))
	}
	config := configure("receiver", 0)
	config.Delegate = received
	receiver, err := memberlist.Create(config)
	exitOn(err)
	sender, err := start("sender", 0)
	exitOn(err)
	address := receiver.LocalNode()
	_, err = sender.Join([]string{address.Address()})
	exitOn(err)

	messages := make([][]byte, *window)
	for loop := range messages {
		if *isJSON {
			messages[loop] = orders(*bytes)
		} else {
			messages[loop] = make([]byte, *bytes)
			rand.New(rand.NewSource(int64(loop))).Read(messages[loop])
		}
		binary.LittleEndian.PutUint32(messages[loop], uint32(loop))
	}

	counts := make(chan int)
	send := func(loop int, end time.Time) {
		message, sent := messages[loop], 0
		for ; sent == 0 || time.Now().Before(end); sent++ {
			exitOn(sender.SendReliable(address, message))
			<-received.arrivals[loop]
		}
		counts <- sent
	}
	for turn := -warmUpTurns; turn < loadTurns; turn++ {
		before, started, sent := usageNow(), time.Now(), 0.0
		for loop := range received.arrivals {
			go send(loop, started.Add(time.Duration(*milliseconds)*time.Millisecond))
		}
		for range received.arrivals {
			sent += float64(<-counts)
		}
		if turn >= 0 {
			rate, cost := sent/time.Since(started).Seconds(), usageNow().since(before).cpu.Seconds()*1e6/sent
			fmt.Printf("{\"window\":%d,\"bytes\":%d,\"per_s\":%.0f,\"cpu_us\":%.2f}\n", *window, *bytes, rate, cost)
		}
	}
}
