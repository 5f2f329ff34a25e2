package main

import (
	"context"
	"flag"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func init() { register("move", move) }

const writesAfterMove = 20

// move writes, watches and holds a lock with one client. A line on stdin says that the cluster has
// moved. It then outlasts the lease's TTL, and counts what was lost. maxMs is the longest pause.
func move(args []string) (result, error) {
	flags := flag.NewFlagSet("move", flag.ExitOnError)
	target := targetFlags(flags)
	prefix := flags.String("prefix", "move/", "what every key begins with")
	ttl := flags.Int("ttl", 30, "of the lock's session, in seconds")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	client, err := target.dial()
	if err != nil {
		return result{}, err
	}
	ctx := context.Background()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(*ttl))
	if err != nil {
		return result{}, err
	}
	lock := concurrency.NewMutex(session, *prefix+"lock")
	if err := lock.Lock(ctx); err != nil {
		return result{}, err
	}
	keys := *prefix + "keys/"
	events := watchKeys(client, keys, lock.Header().Revision+1)
	moved := make(chan struct{})
	go func() {
		_, _ = stdin.ReadString('\n') // the end of the input counts too
		close(moved)
	}()
	fmt.Println("ready")
	written := writeUntil(client, keys, moved)

	lostLocks := 0.0
	select {
	case <-session.Done():
		lostLocks = 1
	case <-time.After(time.Duration(*ttl+2) * time.Second):
	}
	stored, err := client.Txn(ctx).If(lock.IsOwner()).Then(
		clientv3.OpGet(keys, clientv3.WithPrefix()),
	).Else(clientv3.OpGet(keys, clientv3.WithPrefix())).Commit()
	if err != nil {
		return result{}, err
	}
	if !stored.Succeeded {
		lostLocks = 1
	}
	lostEvents := 0.0
	for _, kv := range stored.Responses[0].GetResponseRange().Kvs {
		if written.revisions[string(kv.Key)] == kv.ModRevision {
			delete(written.revisions, string(kv.Key))
		}
		if count, _ := events.Load(string(kv.Key)); count != 1 {
			lostEvents++
		}
	}
	return result{Operations: written.count, MaxMs: toMs(written.longestPause), Extra: map[string]float64{
		"clusters": float64(len(written.clusters)), "failedWrites": float64(written.failed),
		"lostWrites": float64(len(written.revisions)), "lostEvents": lostEvents, "lostLocks": lostLocks,
	}}, nil
}

// watchKeys counts the events of each key. It opens one watch, and never a second one.
func watchKeys(client *clientv3.Client, prefix string, from int64) *sync.Map {
	counts := &sync.Map{}
	watch := client.Watch(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithRev(from))
	go func() {
		for response := range watch {
			if err := response.Err(); err != nil {
				fmt.Println("the watch failed:", err)
			}
			for _, event := range response.Events {
				before, _ := counts.LoadOrStore(string(event.Kv.Key), 0)
				counts.Store(string(event.Kv.Key), before.(int)+1)
			}
		}
	}()
	return counts
}

type writes struct {
	revisions     map[string]int64 // of the acknowledged ones
	clusters      map[uint64]bool
	count, failed int
	longestPause  time.Duration
}

// writeUntil sends each key once.
func writeUntil(client *clientv3.Client, prefix string, moved <-chan struct{}) writes {
	all := writes{revisions: map[string]int64{}, clusters: map[uint64]bool{}}
	last := time.Now()
	for left := writesAfterMove; left > 0; all.count++ {
		time.Sleep(5 * time.Millisecond)
		key := numberedKey(prefix, all.count)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		response, err := client.Put(ctx, key, "")
		cancel()
		if err != nil {
			fmt.Println("a write failed:", err)
			all.failed++
			continue
		}
		all.revisions[key], all.clusters[response.Header.ClusterId] = response.Header.Revision, true
		all.longestPause, last = max(all.longestPause, time.Since(last)), time.Now()
		select {
		case <-moved:
			left--
		default:
		}
	}
	return all
}
