package main

import (
	"sync"
	"time"
)

const newsPatience = 120 * time.Second

// event is what a node has learnt about a member.
type event struct {
	live bool
	meta string
}

// change is a change of one member on its way to all others.
type change struct {
	started time.Time
	shows   func(event) bool
	unaware map[*observer]bool
	known   chan time.Duration
}

// wait returns the time until each node had an event that shows the change.
func (c *change) wait() time.Duration {
	if len(c.known) > 0 {
		return <-c.known
	}
	select {
	case took := <-c.known:
		return took
	case <-time.After(newsPatience - time.Since(c.started)):
		return newsPatience
	}
}

// changes times changes by the events of a cluster's nodes.
type changes struct {
	sync.Mutex
	nodes     []*observer
	bySubject map[string][]*change
}

// expect starts the clock for a change of the subject.
func (all *changes) expect(subject *observer, shows func(event) bool) *change {
	c := &change{shows: shows, unaware: map[*observer]bool{}, known: make(chan time.Duration, 1)}
	for _, node := range all.nodes {
		c.unaware[node] = true
	}
	delete(c.unaware, subject)
	c.started = time.Now()
	all.Lock()
	defer all.Unlock()
	all.bySubject[subject.name] = append(all.bySubject[subject.name], c)
	return c
}

func (all *changes) note(node *observer, subject string, seen event) {
	all.Lock()
	defer all.Unlock()
	open := all.bySubject[subject][:0]
	for _, c := range all.bySubject[subject] {
		if c.shows(seen) {
			delete(c.unaware, node)
		}
		if len(c.unaware) == 0 {
			c.known <- time.Since(c.started)
		} else {
			open = append(open, c)
		}
	}
	all.bySubject[subject] = open
}
