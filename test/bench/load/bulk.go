package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() { register("bulk", bulk) }

const (
	// filledPrefix is where the load `fill` puts its keys by default.
	filledPrefix  = "fill/"
	keysPerTxn    = 100
	smallValue    = 256
	largeValue    = 1_000_000
	largeWriters  = 4
	fillerClients = 4
)

// A scenario prepares the store, and returns the work to measure.
type scenario func(b *bulkLoad) (work func() error, err error)

var scenarios = map[string]scenario{
	"delete-watched": (*bulkLoad).deleteWatched,
	"put-1mb":        (*bulkLoad).putLarge,
	"json-get":       (*bulkLoad).jsonGet,
	"json-watch":     (*bulkLoad).jsonWatch,
}

type bulkLoad struct {
	client *clientv3.Client
	url    string
	// total is the number of requests, and keys the number of keys that each of them covers.
	total, keys int
}

// bulk measures one kind of request that is large, or that goes through the JSON gateway.
func bulk(args []string) (result, error) {
	flags := flag.NewFlagSet("bulk", flag.ExitOnError)
	env := environmentFlags(flags)
	name := flags.String("scenario", "", "the kind of request")
	keys := flags.Int("keys", 1000, "the number of keys that a request covers")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	prepare := scenarios[*name]
	if prepare == nil {
		return result{}, fmt.Errorf("there is no scenario %q", *name)
	}
	if err := env.dial(); err != nil {
		return result{}, err
	}
	work, err := prepare(&bulkLoad{env.conns[0], env.target.endpoints()[0], env.total, *keys})
	if err != nil {
		return result{}, err
	}
	return measureWithBystander(env, env.total, work)
}

// deleteWatched deletes a prefix. Both the caller and a watcher receive the previous values.
func (b *bulkLoad) deleteWatched() (func() error, error) {
	const prefix = "deleted/"
	if err := b.fill(prefix); err != nil {
		return nil, err
	}
	ctx := context.Background()
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithPrevKV()}
	events := b.client.Watch(ctx, prefix, append(options, clientv3.WithCreatedNotify())...)
	<-events
	return func() error {
		response, err := b.client.Delete(ctx, prefix, options...)
		if err != nil {
			return err
		}
		return errors.Join(expectCount("keys", len(response.PrevKvs), b.keys), receive(events, b.keys))
	}, nil
}

func (b *bulkLoad) putLarge() (func() error, error) {
	value := randomValue(rand.New(rand.NewSource(1)), largeValue)
	return func() error {
		return concurrently(b.total, largeWriters, func(int) error {
			_, err := b.client.Put(context.Background(), "large", value)
			return err
		})
	}, nil
}

func (b *bulkLoad) fill(prefix string) error {
	value := strings.Repeat("v", smallValue)
	return concurrently((b.keys+keysPerTxn-1)/keysPerTxn, fillerClients, func(txn int) error {
		var puts []clientv3.Op
		for n := txn * keysPerTxn; n < min(b.keys, (txn+1)*keysPerTxn); n++ {
			puts = append(puts, clientv3.OpPut(numberedKey(prefix, n), value))
		}
		_, err := b.client.Txn(context.Background()).Then(puts...).Commit()
		return err
	})
}

func receive(watch clientv3.WatchChan, expected int) error {
	received := 0
	for response := range watch {
		if err := response.Err(); err != nil {
			return err
		}
		if received += len(response.Events); received >= expected {
			break
		}
	}
	return expectCount("events", received, expected)
}

func expectCount(what string, actual, expected int) error {
	if actual != expected {
		return fmt.Errorf("received %d %s instead of %d", actual, what, expected)
	}
	return nil
}
