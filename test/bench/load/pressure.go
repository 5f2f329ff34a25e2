package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/connectivity"
)

func init() { register("pressure", pressure) }

const (
	pressurePrefix = "pressure/"
	pressureTTL    = 20
	pressureLimit  = 3 * time.Minute
)

// tally counts failures by kind, and prints the first of each.
type tally struct {
	sync.Mutex
	counts map[string]float64
}

func (failures *tally) note(kind string, err error) {
	failures.Lock()
	defer failures.Unlock()
	if err == nil {
		return
	}
	if failures.counts[kind]++; failures.counts[kind] == 1 {
		fmt.Fprintf(os.Stderr, "%s: %v\n", kind, err)
	}
}

func each(clients []*clientv3.Client, work func(int, *clientv3.Client)) {
	var group sync.WaitGroup
	for n, client := range clients {
		group.Go(func() { work(n, client) })
	}
	group.Wait()
}

// pressure has clients with a connection and a lease each. Some write while others watch, and then
// some list what was written. It counts everything that fails, including the lost connections that
// the library hides.
func pressure(args []string) (result, error) {
	flags := flag.NewFlagSet("pressure", flag.ExitOnError)
	to := targetFlags(flags)
	writers := flags.Int("writers", 1, "clients that write")
	writes := flags.Int("writes", 1, "writes of each")
	valueBytes := flags.Int("value-bytes", 256, "size of a value")
	watchers := flags.Int("watchers", 0, "clients that watch all writes")
	listers := flags.Int("listers", 0, "clients that list all keys")
	flags.Parse(args)
	clients, err := to.dialMany(max(*writers, *watchers, *listers) + 1)
	if err != nil {
		return result{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), pressureLimit)
	defer cancel()
	failures := &tally{counts: map[string]float64{}}
	leases := make([]clientv3.LeaseID, len(clients))
	watches := make([]clientv3.WatchChan, *watchers)
	each(clients, func(n int, client *clientv3.Client) {
		lease, err := client.Grant(ctx, pressureTTL)
		if failures.note("leases", err); err == nil {
			leases[n] = lease.ID
			client.KeepAlive(ctx, lease.ID)
		}
		if n < *watchers {
			watches[n] = client.Watch(ctx, pressurePrefix, clientv3.WithPrefix())
		}
		go func() {
			if client.ActiveConnection().WaitForStateChange(ctx, connectivity.Ready) {
				failures.note("connections", errors.New("closed"))
			}
		}()
	})
	if err := new(environment).ready(); err != nil {
		return result{}, err
	}
	stopBystander := standBy(ctx, clients[len(clients)-1], failures)
	began, value := time.Now(), strings.Repeat("x", *valueBytes)
	each(clients[:*writers], func(n int, client *clientv3.Client) {
		for write := range *writes {
			_, err := client.Put(ctx, fmt.Sprint(pressurePrefix, n, "/", write), value)
			failures.note("writes", err)
		}
	})
	written, err := clients[0].Get(ctx, pressurePrefix,
		clientv3.WithPrefix(), clientv3.WithCountOnly())
	if failures.note("lists", err); err == nil {
		each(clients[:*watchers], func(n int, _ *clientv3.Client) {
			failures.note("watches", receiveAll(watches[n], int(written.Count)))
		})
	}
	each(clients[:*listers], func(_ int, client *clientv3.Client) {
		_, err := client.Get(ctx, pressurePrefix, clientv3.WithPrefix())
		failures.note("lists", err)
	})
	seconds := time.Since(began).Seconds()
	bystanderMs := stopBystander()
	each(clients, func(n int, client *clientv3.Client) {
		left, err := client.TimeToLive(ctx, leases[n])
		if err == nil && left.TTL < 0 {
			err = errors.New("expired")
		}
		failures.note("leases", err)
	})
	failures.Lock()
	return result{Seconds: seconds, P99Ms: bystanderMs, Extra: failures.counts}, nil
}

// standBy puts and gets a small key ten times a second. Its result stops that, and returns the p99.
func standBy(ctx context.Context, client *clientv3.Client, failures *tally) func() float64 {
	stop := make(chan struct{})
	var timesMs []float64
	go func() {
		for {
			began := time.Now()
			_, putErr := client.Put(ctx, "bystander", "x")
			_, getErr := client.Get(ctx, "bystander")
			failures.note("bystander", errors.Join(putErr, getErr))
			timesMs = append(timesMs, time.Since(began).Seconds()*1000)
			select {
			case <-stop:
				return
			case <-time.After(100 * time.Millisecond):
			}
		}
	}()
	return func() float64 {
		stop <- struct{}{}
		slices.Sort(timesMs)
		return timesMs[len(timesMs)*99/100]
	}
}

func receiveAll(watch clientv3.WatchChan, events int) error {
	for events > 0 {
		response, isOpen := <-watch
		if !isOpen {
			return fmt.Errorf("ended with %d events missing", events)
		}
		events -= len(response.Events)
	}
	return nil
}
