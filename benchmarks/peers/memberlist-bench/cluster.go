package main

import (
	"math"
	"sync/atomic"
	"time"
)

// pauseBeforeCrashes lets the cluster recover from those of the turn before.
const pauseBeforeCrashes = 3 * time.Second

type clusterOptions struct {
	nodes, kill, turns, parallel, basePort int
	steady, settle                         time.Duration
	// patience is how long it may take until all nodes see each other, and again until they detect the dead.
	patience time.Duration
}

// clusterFigures are what one run shows. Seconds are -1 where the time allowed did not suffice.
type clusterFigures struct {
	N                         int     `json:"n"`
	CreateS                   float64 `json:"create_s"`
	JoinS                     float64 `json:"join_s"`
	ConvergeAfterJoinS        float64 `json:"converge_after_join_s"`
	CPUUntilConvergedS        float64 `json:"cpu_until_converged_s"`
	SteadyCPUMsPerNodeS       float64 `json:"steady_cpu_ms_per_node_s"`
	RssMB                     float64 `json:"rss_mb"`
	PeakMB                    float64 `json:"peak_mb"`
	DetectAllS                float64 `json:"detect_all_s"`
	JoinRetries               int32   `json:"join_retries"`
	AllocatedMBUntilConverged float64 `json:"allocated_mb_until_converged"`
	SteadyAllocatedKBPerNodeS float64 `json:"steady_allocated_kb_per_node_s"`
}

// measure lives one cluster's life: all nodes start, join at once, converge, rest, and some die.
func measure(o clusterOptions) ([]clusterFigures, error) {
	var g group
	f := &clusterFigures{N: o.nodes, ConvergeAfterJoinS: -1, SteadyCPUMsPerNodeS: -1, DetectAllS: -1, SteadyAllocatedKBPerNodeS: -1}

	started := time.Now()
	if err := g.start(o.nodes, o.basePort); err != nil {
		return nil, err
	}
	f.CreateS = secondsSince(started)

	turns := make([]clusterFigures, o.turns)
	if converge(&g, o, f) {
		// What was learnt is passed on for a while after everybody knows.
		time.Sleep(o.settle)
		for i := range turns {
			turns[i] = *f
			rest(o, &turns[i])
		}
		for i := range turns {
			detect(&g, o, &turns[i])
		}
	} else {
		turns = []clusterFigures{*f}
	}
	for i := range turns {
		turns[i].PeakMB = round(peakMegabytes())
	}
	return turns, nil
}

func converge(g *group, o clusterOptions, f *clusterFigures) bool {
	before := usageNow()
	started := time.Now()
	deadline := started.Add(o.patience)
	joined := g.join(o.parallel, deadline)
	f.JoinS = secondsOr(joined, started)
	f.JoinRetries = atomic.LoadInt32(&g.retries)

	started = time.Now()
	converged := joined && g.waitUntilAllSee(o.nodes, deadline)
	f.ConvergeAfterJoinS = secondsOr(converged, started)

	used := usageNow().since(before)
	f.CPUUntilConvergedS = round(used.cpu.Seconds())
	f.AllocatedMBUntilConverged = round(float64(used.allocated) / 1e6)
	f.RssMB = round(residentMegabytes())
	return converged
}

func rest(o clusterOptions, f *clusterFigures) {
	before := usageNow()
	started := time.Now()
	time.Sleep(o.steady)
	used := usageNow().since(before)
	if o.steady > 0 {
		nodeSeconds := time.Since(started).Seconds() * float64(o.nodes)
		f.SteadyCPUMsPerNodeS = round(used.cpu.Seconds() * 1e3 / nodeSeconds)
		f.SteadyAllocatedKBPerNodeS = round(float64(used.allocated) / 1e3 / nodeSeconds)
	}
	f.RssMB = round(residentMegabytes())
}

func detect(g *group, o clusterOptions, f *clusterFigures) {
	if o.kill == 0 {
		return
	}
	time.Sleep(pauseBeforeCrashes)
	started := time.Now()
	g.shutDownLast(o.kill)
	f.DetectAllS = secondsOr(g.waitUntilAllSee(len(g.nodes), time.Now().Add(o.patience)), started)
}

func secondsOr(inTime bool, started time.Time) float64 {
	if !inTime {
		return -1
	}
	return secondsSince(started)
}

func secondsSince(started time.Time) float64 { return round(time.Since(started).Seconds()) }

func round(value float64) float64 { return math.Round(value*1e3) / 1e3 }
