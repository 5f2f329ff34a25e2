package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func init() { register("counter", counter) }

// counter increments one key with the STM of etcd's client, once all of its rivals have started.
func counter(args []string) (result, error) {
	flags := flag.NewFlagSet("counter", flag.ExitOnError)
	to := targetFlags(flags)
	key := flags.String("counter", "counter", "the key")
	processes := flags.Int64("processes", 1, "how many processes increment it")
	seconds := flags.Int("seconds", 10, "for how long")
	flags.Parse(args)
	client, err := to.dial()
	if err != nil {
		return result{}, err
	}
	defer client.Close()
	if err := awaitRivals(client, *key+"/started/", *processes); err != nil {
		return result{}, err
	}

	increment := func(stm concurrency.STM) error {
		// A missing key is empty, which counts as 0.
		count, _ := strconv.Atoi(stm.Get(*key))
		stm.Put(*key, strconv.Itoa(count+1))
		return nil
	}
	var waits []time.Duration
	for end := time.Now().Add(time.Duration(*seconds) * time.Second); time.Now().Before(end); {
		began := time.Now()
		if _, err := concurrency.NewSTM(client, increment); err != nil {
			return result{}, err
		}
		waits = append(waits, time.Since(began))
	}
	return latencies(waits), nil
}

func awaitRivals(client *clientv3.Client, prefix string, processes int64) error {
	ctx := context.Background()
	if _, err := client.Put(ctx, fmt.Sprint(prefix, os.Getpid()), ""); err != nil {
		return err
	}
	for {
		started, err := client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err != nil || started.Count >= processes {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
}
