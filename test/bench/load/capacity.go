package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() { register("kubernetes-capacity", kubernetesCapacity) }

const (
	// A trial is sustained if its 99th percentile latency is at most this.
	sustainedP99Ms = 250
	// Each trial has this many times more, or fewer, nodes than the previous one.
	trialStep = 1.15
	maxTrials = 8
	// 20 pods per second for every 5,000 nodes.
	nodesPerPodPerSecond = 250
	capacityAPIServers   = 3
)

// kubernetesCapacity searches for the largest Kubernetes profile that the cluster sustains through
// two compactions. It starts below the saturation rate, then steps up until a trial fails, or down
// until one passes.
func kubernetesCapacity(args []string) (result, error) {
	flags := flag.NewFlagSet("kubernetes-capacity", flag.ExitOnError)
	env := environmentFlags(flags)
	interval := flags.Duration("compaction-interval", 5*time.Second, "time between compactions")
	maxNodes := flags.Int("max-nodes", 300_000, "upper limit of the search")
	pids := flags.String("pids", "", "comma-separated process IDs of the members")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	if err := env.dial(); err != nil {
		return result{}, err
	}
	if err := env.ready(); err != nil {
		return result{}, err
	}
	search := capacitySearch{newProfile(env, *maxNodes, 600), *interval, strings.Split(*pids, ",")}
	saturated, err := search.saturationNodes(min(*maxNodes, 5000))
	if err != nil {
		return result{}, err
	}
	best := result{Operations: 1, Seconds: 1, Extra: map[string]float64{"nodes": 0}}
	nodes, hasFailed := saturated/trialStep, false
	for range maxTrials {
		rounded := min(*maxNodes, max(1, int(nodes/nodesPerPodPerSecond))*nodesPerPodPerSecond)
		outcome, err := search.trial(rounded)
		if err != nil {
			fmt.Printf("trial: %d nodes are not sustained: %v\n", rounded, err)
			if best.Extra["nodes"] > 0 {
				break
			}
			nodes, hasFailed = float64(rounded)/trialStep, true
			continue
		}
		fmt.Printf("trial: %d nodes are sustained, with a p99 of %.0f ms\n", rounded, outcome.P99Ms)
		best = outcome
		if hasFailed || rounded == *maxNodes {
			break
		}
		nodes *= trialStep
	}
	return best, nil
}

type capacitySearch struct {
	*profile
	interval time.Duration
	pids     []string
}

func mixOfNodes(nodes int) mix {
	return mix{nodes: nodes, podsPerSecond: nodes / nodesPerPodPerSecond}
}

// saturationNodes converts the closed-loop throughput into nodes. The first of its two runs warms
// up the members.
func (s capacitySearch) saturationNodes(nodes int) (float64, error) {
	if err := s.createLeases(nodes); err != nil {
		return 0, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	s.watchAll(ctx, capacityAPIServers)
	requests, perSecond := mixOfNodes(nodes), 0.0
	over := errors.New("time is up")
	for range 2 {
		var done atomic.Int64
		began := time.Now()
		work := make([]func(i int) error, 500)
		for n := range work {
			work[n] = func(i int) error {
				if time.Since(began) > s.interval*2/5 {
					return over
				}
				done.Add(1)
				// A failure here only lowers the first estimate.
				_, _ = s.send(requests, i)
				return nil
			}
		}
		_, _ = workAll(work, 1<<62)
		perSecond = float64(done.Load()) / time.Since(began).Seconds()
	}
	return float64(nodes) * perSecond / float64(requests.rate()), nil
}

// trial returns an error that says why the profile was not sustained.
func (s capacitySearch) trial(nodes int) (result, error) {
	if err := s.createLeases(nodes); err != nil {
		return result{}, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	events := s.watchAll(ctx, capacityAPIServers)
	requests := mixOfNodes(nodes)
	overloaded, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	var pending atomic.Int64
	generator := []string{"self"}
	cpuBefore, ownBefore := cpuSeconds(s.pids), cpuSeconds(generator)
	mainBefore := s.mainThreadSeconds()
	loop := startOpenLoop(requests.rate(), func(n int) (string, error) {
		defer pending.Add(-1)
		if pending.Add(1) > int64(requests.rate()) {
			abort(errors.New("the backlog exceeded one second"))
		}
		if overloaded.Err() != nil {
			return "", overloaded.Err()
		}
		return s.send(requests, n)
	})
	err := s.compactTwice(overloaded)
	cores := (cpuSeconds(s.pids) - cpuBefore) / loop.elapsed().Seconds() / float64(len(s.pids))
	ownCores := (cpuSeconds(generator) - ownBefore) / loop.elapsed().Seconds()
	busiest := 0.0
	for n, seconds := range s.mainThreadSeconds() {
		busiest = max(busiest, (seconds-mainBefore[n])/loop.elapsed().Seconds())
	}
	loop.stop()
	fmt.Printf("trial: %d nodes take %.2f cores per member, and %.2f in the load generator\n",
		nodes, cores, ownCores)
	if err != nil {
		return result{}, err
	}
	all := loop.window(0, 1<<62)
	outcome := all.result()
	if failed := all.errors(); failed > 0 {
		return result{}, fmt.Errorf("%d requests failed", failed)
	}
	if outcome.P99Ms > sustainedP99Ms {
		return result{}, fmt.Errorf("the p99 was %.0f ms", outcome.P99Ms)
	}
	for deadline := time.Now().Add(time.Second); events.Load() < int64(capacityAPIServers*len(all)); {
		if time.Now().After(deadline) {
			return result{}, errors.New("the watchers lagged by more than one second")
		}
		time.Sleep(10 * time.Millisecond)
	}
	outcome.Extra = map[string]float64{
		"nodes":                 float64(nodes),
		"leaseUpdatesPerSecond": float64(nodes / renewalSeconds),
		"memberCores":           cores,
		"generatorCores":        ownCores,
		"mainThreadCores":       busiest,
	}
	return outcome, nil
}

// compactTwice works like kube-apiserver: in each interval, it compacts up to the revision of the
// previous interval.
func (s capacitySearch) compactTwice(ctx context.Context) error {
	client := s.env.conns[0]
	ticker := time.NewTicker(s.interval)
	defer ticker.Stop()
	previous := int64(0)
	for tick := 0; ; tick++ {
		now, err := client.Get(ctx, "compact")
		if err == nil && tick > 0 {
			inTime, cancel := context.WithTimeout(ctx, s.interval)
			_, err = client.Compact(inTime, previous, clientv3.WithCompactPhysical())
			cancel()
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil {
			return fmt.Errorf("compaction: %w", err)
		}
		if tick == 2 {
			return nil
		}
		previous = now.Header.Revision
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
}

// mainThreadSeconds returns the CPU time of each member's first thread, which limits a Binnacle
// cluster.
func (s capacitySearch) mainThreadSeconds() []float64 {
	seconds := make([]float64, len(s.pids))
	for n, pid := range s.pids {
		seconds[n] = cpuSeconds([]string{pid + "/task/" + pid})
	}
	return seconds
}

// cpuSeconds sums utime and stime, which follow the command name in /proc/PID/stat; see proc(5).
func cpuSeconds(pids []string) float64 {
	const ticksPerSecond = 100
	ticks := 0
	for _, pid := range pids {
		stat, err := os.ReadFile("/proc/" + pid + "/stat")
		if err != nil {
			continue // The member has exited, so the trial fails.
		}
		afterName := string(stat[strings.LastIndexByte(string(stat), ')')+1:])
		for _, field := range strings.Fields(afterName)[11:13] {
			value, _ := strconv.Atoi(field)
			ticks += value
		}
	}
	return float64(ticks) / ticksPerSecond
}
