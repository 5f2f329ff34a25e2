package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() {
	register("steady", steady)
	register("compact", compact)
}

// actionTimeout also limits a request, because etcd blocks requests for a whole defragmentation.
const actionTimeout = 4 * time.Minute

// steady puts and reads at a fixed rate while it performs one --action on the servers. It reports
// the latency of requests during the action and before it. --clients and --total are ignored.
func steady(args []string) (result, error) {
	flags := flag.NewFlagSet("steady", flag.ExitOnError)
	env := environmentFlags(flags)
	load := steadyLoad{}
	flags.StringVar(&load.prefix, "prefix", "steady/", "what every key begins with")
	flags.IntVar(&load.keys, "keys", 1000, "number of keys that are put and read")
	flags.IntVar(&load.valueSize, "value-size", 256, "bytes of each value")
	flags.IntVar(&load.putPercent, "put-percent", 50, "how many of the requests are puts")
	rate := flags.Int("rate", 1000, "requests a second, whether or not earlier ones are answered")
	before := flags.Duration("before", 3*time.Second, "load before the action")
	after := flags.Duration("after", time.Second, "load after the action")
	action := flags.String("action", "none",
		"compact, defragment, hash, wait (for a line on stdin) or none")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	if err := env.dial(); err != nil {
		return result{}, err
	}
	if err := env.ready(); err != nil {
		return result{}, err
	}
	loop := startOpenLoop(*rate, func(n int) (string, error) {
		put := n*37%100 < load.putPercent
		return kindOf(put), load.request(env.conns[n%len(env.conns)], n, put)
	})
	time.Sleep(*before)
	from := loop.elapsed()
	actionErr := doAction(*action, env.conns[0], env.target.endpoints())
	to := loop.elapsed()
	time.Sleep(*after)
	loop.stop()
	if actionErr != nil {
		return result{}, fmt.Errorf("%s: %w", *action, actionErr)
	}
	outcome, err := loop.stallResult(from, to+*after)
	if err != nil {
		return result{}, err
	}
	outcome.GeneratorCPUUs = env.generatorCPUUs()
	outcome.Extra["actionMs"] = toMs(to - from)
	outcome.Extra["afterP99Ms"] = loop.window(to, to+*after).result().P99Ms
	outcome.Extra["failures"] = float64(load.failures.Load())
	return outcome, nil
}

// compact removes all history, and waits until it is gone.
func compact(args []string) (result, error) {
	flags := flag.NewFlagSet("compact", flag.ExitOnError)
	target := targetFlags(flags)
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	client, err := target.dial()
	if err != nil {
		return result{}, err
	}
	defer client.Close()
	return result{}, doAction("compact", client, nil)
}

// stallResult returns the latency of requests in [from, to), with the longest stall and the earlier
// latency as extra. It counts all requests as operations, because the CPU time covers all of them.
func (loop *openLoop) stallResult(from, to time.Duration) (result, error) {
	before := func(each answer) bool { return each.at < from }
	calm := loop.window(0, from).where(before).result()
	// A request that came shortly before may have had to wait as well.
	meanwhile := loop.window(max(0, from-100*time.Millisecond), to)
	outcome := meanwhile.result()
	if failed := meanwhile.errors(); failed > 0 {
		return result{}, fmt.Errorf("%d of %d requests never succeeded", failed, len(meanwhile))
	}
	all := loop.window(0, 1<<62).result()
	outcome.Operations, outcome.Seconds = all.Operations, all.Seconds
	outcome.Extra = map[string]float64{
		"longestStallMs": outcome.MaxMs, "longestSilenceMs": meanwhile.longestGapMs(),
		"calmP99Ms": calm.P99Ms, "calmMaxMs": calm.MaxMs,
	}
	return outcome, nil
}

func kindOf(put bool) string {
	if put {
		return "put"
	}
	return "read"
}

type steadyLoad struct {
	prefix                      string
	keys, valueSize, putPercent int
	failures                    atomic.Int64
}

// request retries when a server rejects it, because what counts is how long the sender waits. etcd
// fails some requests while it defragments its leader.
func (load *steadyLoad) request(client *clientv3.Client, n int, put bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	for {
		err := load.once(ctx, client, n, put)
		if err == nil || ctx.Err() != nil {
			return err
		}
		load.failures.Add(1)
		time.Sleep(5 * time.Millisecond)
	}
}

func (load *steadyLoad) once(ctx context.Context, client *clientv3.Client, n int, put bool) error {
	key := numberedKey(load.prefix, n*7919%load.keys)
	if put {
		_, err := client.Put(ctx, key, randomValue(rand.New(rand.NewSource(int64(n))), load.valueSize))
		return err
	}
	_, err := client.Get(ctx, key)
	return err
}

// doAction returns when the servers say that it is done. Each defragments in turn.
func doAction(action string, client *clientv3.Client, endpoints []string) error {
	ctx, cancel := context.WithTimeout(context.Background(), actionTimeout)
	defer cancel()
	switch action {
	case "none":
		return nil
	case "wait":
		fmt.Println("steady")
		_, err := stdin.ReadString('\n')
		return err
	case "compact":
		now, err := client.Get(ctx, "compact")
		if err != nil {
			return err
		}
		_, err = client.Compact(ctx, now.Header.Revision, clientv3.WithCompactPhysical())
		return err
	case "hash":
		_, err := client.HashKV(ctx, endpoints[0], 0)
		return err
	case "defragment":
		for _, endpoint := range endpoints {
			if _, err := client.Defragment(ctx, endpoint); err != nil {
				return err
			}
		}
		return nil
	}
	return errors.New("there is no such action")
}
