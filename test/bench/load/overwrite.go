package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func init() {
	register("overwrite", overwrite)
	register("sustained-overwrite", sustainedOverwrite)
}

// overwrite puts `total` different keys, chosen at random from those that fill created.
func overwrite(args []string) (result, error) {
	flags := flag.NewFlagSet("overwrite", flag.ExitOnError)
	env := environmentFlags(flags)
	keys := flags.Int("keys", 1000, "number of existing keys")
	valueSize := flags.Int("value-size", 10_000, "size of each value in bytes")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	// Not seeded: repeating a selection would overwrite values that are now adjacent in the file.
	order := rand.Perm(*keys)
	put := putter(env, *valueSize)
	return closedLoop(env, func(int) (func(int) error, error) {
		return func(i int) error { return put(order[i%len(order)]) }, nil
	})
}

// sustainedOverwrite creates `total` keys at the maximum rate, then overwrites a tenth of them at
// half that rate. extra.growthPercent is the growth of the file in the second half of that time,
// relative to the bytes written in it.
func sustainedOverwrite(args []string) (result, error) {
	flags := flag.NewFlagSet("sustained-overwrite", flag.ExitOnError)
	env := environmentFlags(flags)
	valueSize := flags.Int("value-size", 10_000, "size of each value in bytes")
	duration := flags.Duration("duration", 16*time.Second, "how long the keys are overwritten")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	if err := env.dial(); err != nil {
		return result{}, err
	}
	put, half, maxRate := putter(env, *valueSize), env.total/2, 0.0
	// The first half warms up the member.
	for _, first := range []int{0, half} {
		work := make([]func(i int) error, env.clients)
		for n := range work {
			work[n] = func(i int) error { return put(first + i) }
		}
		began := time.Now()
		if _, err := workAll(work, half); err != nil {
			return result{}, err
		}
		maxRate = float64(half) / time.Since(began).Seconds()
	}
	if err := env.ready(); err != nil {
		return result{}, err
	}
	rate := max(1, int(maxRate/2))
	loop := startOpenLoop(rate, func(int) (string, error) {
		return "put", put(rand.Intn(max(1, env.total/10)))
	})
	var sizes [2]float64
	for n := range sizes {
		time.Sleep(*duration / 2)
		status, err := env.conns[0].Status(context.Background(), env.target.endpoints()[0])
		if err != nil {
			return result{}, err
		}
		sizes[n] = float64(status.DbSize)
	}
	loop.stop()
	all := loop.window(0, 1<<62)
	if failed := all.errors(); failed > 0 {
		return result{}, fmt.Errorf("%d of %d puts failed", failed, len(all))
	}
	outcome := all.result()
	written := float64(rate**valueSize) * duration.Seconds() / 2
	outcome.Extra = map[string]float64{
		"fileBytes":     sizes[1],
		"growthPercent": 100 * (sizes[1] - sizes[0]) / written,
	}
	return outcome, nil
}

// putter returns a function that puts the key with a given number.
func putter(env *environment, valueSize int) func(key int) error {
	value := []byte(randomValue(rand.New(rand.NewSource(1)), valueSize))
	return func(key int) error {
		request := &pb.PutRequest{Key: []byte(numberedKey("fill/", key)), Value: value}
		_, err := env.kv(key).Put(context.Background(), request)
		return err
	}
}
