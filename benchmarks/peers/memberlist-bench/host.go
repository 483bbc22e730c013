package main

import (
	"bufio"
	"flag"
	"fmt"
	"os"
)

// host runs a cluster until standard input ends. It answers each line with the fewest members that a node sees, and the failures
// reported so far.
func host(arguments []string) {
	count := flag.Int("nodes", 100, "how many nodes the cluster has")
	exitOn(flag.CommandLine.Parse(arguments))
	nodes, _ := form(*count, 0)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		fewest, failures := *count, int64(0)
		for _, node := range nodes {
			if seen := node.list.NumMembers(); seen < fewest {
				fewest = seen
			}
			failures += node.departures.Load()
		}
		fmt.Println(fewest, failures)
	}
}
