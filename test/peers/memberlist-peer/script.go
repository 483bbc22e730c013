package main

import (
	"bufio"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/memberlist"
)

// Messages in memberlist's wire format.
const (
	ackType       = 2
	userType      = "\x08"
	barePing      = "\x00\x81\xa5SeqNo\x01"
	emptyPushPull = "\x06\x80"
)

// scriptedNode is a memberlist node without a network and without timers of its own. It is its own transport and its own delegates.
type scriptedNode struct {
	list    *memberlist.Memberlist
	packets chan *memberlist.Packet
	streams chan net.Conn
	sent    chan []byte
	turns   chan struct{}
	events  []line
}

// runScript follows commands, and answers each with all that the node has done because of it.
func runScript(out *output) error {
	var node *scriptedNode
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		command, rest, _ := strings.Cut(input.Text(), " ")
		var err error
		switch {
		case command == "start":
			if node != nil {
				_ = node.list.Shutdown() // its transport cannot fail
			}
			node, err = startScripted(rest)
		case node == nil:
			err = errors.New("no node has been started")
		default:
			err = node.follow(command, rest)
		}
		if err == nil {
			err = node.report(out)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", command, err)
		}
	}
	return nil
}

func startScripted(arguments string) (*scriptedNode, error) {
	node := &scriptedNode{
		packets: make(chan *memberlist.Packet), streams: make(chan net.Conn), sent: make(chan []byte), turns: make(chan struct{}),
	}
	c := memberlist.DefaultLANConfig()
	if _, err := fmt.Sscan(arguments, &c.Name, &c.AdvertiseAddr, &c.AdvertisePort); err != nil {
		return nil, err
	}

	c.Transport, c.Delegate, c.Events, c.Conflict = node, node, node, node
	c.LogOutput, c.EnableCompression = io.Discard, false
	c.ProbeInterval, c.PushPullInterval, c.GossipInterval = time.Hour, 0, 0
	c.RetransmitMult = 1                    // below ten members, each update is sent once
	c.DeadNodeReclaimTime = time.Nanosecond // Gossip's default
	c.AwarenessMaxMultiplier = 255          // every refutation shows in the health score
	var err error
	node.list, err = memberlist.Create(c)
	return node, err
}

func (n *scriptedNode) follow(command, encoded string) error {
	message, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return err
	}

	switch command {
	case "packet":
		n.handlePacket(message)
	case "stream":
		_, err = n.exchange(message)
	default:
		err = errors.New("there is no such command")
	}
	return err
}

// handlePacket returns when memberlist has applied a packet. One goroutine applies updates and user messages, the newest first. So it is
// held up in a user message until the packet is queued on top of a second one.
func (n *scriptedNode) handlePacket(packet []byte) {
	n.deliver([]byte(userType + "hold"))
	<-n.turns
	n.deliver([]byte(userType + "done"))
	n.deliver(packet)
	n.deliver([]byte(userType + "next")) // taken only when the packet before it is queued
	n.turns <- struct{}{}
	<-n.turns
}

func (n *scriptedNode) deliver(packet []byte) {
	n.packets <- &memberlist.Packet{Buf: packet, From: &net.UDPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 1}, Timestamp: time.Now()}
}

// exchange returns the answer to a message on a stream. memberlist closes the stream when it has merged the message.
func (n *scriptedNode) exchange(message []byte) ([]byte, error) {
	near, far := net.Pipe()
	defer near.Close()
	n.streams <- far
	if _, err := near.Write(message); err != nil {
		return nil, err
	}
	return io.ReadAll(near)
}

// takeGossip pings the node until an ack comes without updates.
func (n *scriptedNode) takeGossip() [][]byte {
	gossip := [][]byte{}
	for {
		n.deliver([]byte(barePing))
		packet := <-n.sent
		if packet[0] == ackType {
			return gossip
		}
		gossip = append(gossip, packet)
	}
}

func (n *scriptedNode) report(out *output) error {
	state, err := n.exchange([]byte(emptyPushPull))
	if err != nil {
		return err
	}

	out.write(line{"state": state, "events": append([]line{}, n.events...), "gossip": n.takeGossip(), "health": n.list.GetHealthScore()})
	n.events = nil
	return nil
}

func (n *scriptedNode) record(event string, node *memberlist.Node) {
	n.events = append(n.events, line{"event": event, "name": node.Name, "address": node.Address(), "meta": append([]byte{}, node.Meta...)})
}

func (n *scriptedNode) NotifyJoin(node *memberlist.Node) { n.record("joined", node) }

func (n *scriptedNode) NotifyUpdate(node *memberlist.Node) { n.record("updated", node) }

func (n *scriptedNode) NotifyLeave(node *memberlist.Node) { n.record("gone", node) }

// NotifyConflict records the holder of the name at the claimant's address.
func (n *scriptedNode) NotifyConflict(holder, claimant *memberlist.Node) {
	n.record("conflict", &memberlist.Node{Name: holder.Name, Meta: holder.Meta, Addr: claimant.Addr, Port: claimant.Port})
}

func (n *scriptedNode) NotifyMsg(message []byte) {
	switch string(message) {
	case "hold":
		n.turns <- struct{}{}
		<-n.turns
	case "done":
		n.turns <- struct{}{}
	}
}

func (n *scriptedNode) NodeMeta(int) []byte { return nil }

func (n *scriptedNode) GetBroadcasts(int, int) [][]byte { return nil }

func (n *scriptedNode) LocalState(bool) []byte { return nil }

func (n *scriptedNode) MergeRemoteState([]byte, bool) {}

func (n *scriptedNode) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	return net.ParseIP(ip).To4(), port, nil
}

func (n *scriptedNode) WriteTo(packet []byte, _ string) (time.Time, error) {
	n.sent <- append([]byte{}, packet...)
	return time.Now(), nil
}

func (n *scriptedNode) DialTimeout(string, time.Duration) (net.Conn, error) {
	return nil, errors.New("a scripted node has no network")
}

func (n *scriptedNode) PacketCh() <-chan *memberlist.Packet { return n.packets }

func (n *scriptedNode) StreamCh() <-chan net.Conn { return n.streams }

func (n *scriptedNode) Shutdown() error { return nil }
