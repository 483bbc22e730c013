// memberlist-bench measures hashicorp/memberlist as Gossip.ClusterBench measures Gossip: the same clusters, the same figures, the
// same output.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"testing"
	"time"
)

// loadTurns is the number of consecutive turns in which a lasting load is measured. Each is printed.
const loadTurns = 3

func main() {
	if len(os.Args) > 1 && os.Args[1] == "node" {
		exitOn(beNode())
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "host" {
		host(os.Args[2:])
		return
	}
	if len(os.Args) == 4 && os.Args[1] == "member" {
		member(os.Args[2], os.Args[3])
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "news" {
		news(os.Args[2:])
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "steady" {
		steady(os.Args[2:])
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "broadcasts" {
		broadcasts(os.Args[2:])
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "reliable" {
		reliable(os.Args[2:])
		return
	}
	if len(os.Args) > 1 && os.Args[1] == "micro" {
		testing.Init()
		exitOn(flag.CommandLine.Parse(os.Args[2:])) // such as -test.benchtime
		micro()
		return
	}

	nodes := flag.Int("nodes", 10, "how many nodes the cluster has")
	steady := flag.Int("steady", 10, "how many seconds to measure once all is quiet")
	settle := flag.Int("settle", 60, "how many seconds it may take until all is quiet")
	patience := flag.Int("patience", 120, "how many seconds it may take until all see each other, and again to detect the dead")
	kill := flag.Int("kill", 0, "how many nodes to shut down without a goodbye")
	turns := flag.Int("turns", 1, "how often the cluster is measured at rest, and then how often nodes are shut down")
	parallel := flag.Int("parallel", 0, "how many joins may run at once; 0 for all")
	basePort := flag.Int("base-port", 0, "the port of the first node; 0 for free ports")
	flag.Parse()

	figures, err := measure(clusterOptions{
		nodes:    *nodes,
		steady:   time.Duration(*steady) * time.Second,
		settle:   time.Duration(*settle) * time.Second,
		patience: time.Duration(*patience) * time.Second,
		kill:     *kill,
		turns:    *turns,
		parallel: *parallel,
		basePort: *basePort,
	})
	exitOn(err)
	for _, turn := range figures {
		exitOn(json.NewEncoder(os.Stdout).Encode(turn))
	}
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "memberlist-bench:", err)
		os.Exit(1)
	}
}
