package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() { register("flood", flood) }

// How many requests of a kind are under way at once, and so how much a client can send.
var floods = map[string]struct {
	workers int
	work    func(ctx context.Context, client *clientv3.Client, n, i int) error
}{
	"puts":    {1000, floodPut},
	"lists":   {20, floodList},
	"watches": {floodStreamCount, floodWatch},
}

const floodListKeys = 10_000

const floodStreamCount = 100

// watchersOfStream are opened before a stream ends with all of them.
const watchersOfStream = 1000

// flood is one client that sends all it can until it is interrupted. Prints how many requests were
// answered.
func flood(args []string) (result, error) {
	flags := flag.NewFlagSet("flood", flag.ExitOnError)
	target := targetFlags(flags)
	kind := flags.String("kind", "puts", "puts, lists (of 10,000 keys) or watches")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	chosen, found := floods[*kind]
	if !found {
		return result{}, fmt.Errorf("there is no flood of %s", *kind)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	client, err := target.dialFrom("127.0.2.1", target.endpoints())
	if err != nil {
		return result{}, err
	}
	var done atomic.Int64
	var group sync.WaitGroup
	for n := range chosen.workers {
		group.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				if chosen.work(ctx, client, n, i) == nil {
					done.Add(1)
				} else {
					time.Sleep(time.Millisecond)
				}
			}
		})
	}
	group.Wait()
	fmt.Println(done.Load())
	os.Exit(0)
	return result{}, nil
}

func floodPut(ctx context.Context, client *clientv3.Client, n, i int) error {
	_, err := client.Put(ctx, numberedKey("flood/", n*100+i%100), valueOf(n))
	return err
}

func floodList(ctx context.Context, client *clientv3.Client, _, _ int) error {
	answer, err := client.Get(ctx, "fill/", clientv3.WithPrefix(), clientv3.WithLimit(floodListKeys))
	if err == nil && len(answer.Kvs) != floodListKeys {
		fmt.Fprintf(os.Stderr, "flood: %d keys instead of %d\n", len(answer.Kvs), floodListKeys)
	}
	return err
}

var floodStreams sync.Map

// floodWatch opens one watcher more on the worker's stream.
func floodWatch(ctx context.Context, client *clientv3.Client, n, i int) error {
	// Streams end one after the other.
	if at := i + n*watchersOfStream/floodStreamCount; i == 0 || at%watchersOfStream == 0 {
		if old, found := floodStreams.LoadAndDelete(n); found {
			old.(*floodStream).end()
		}
		streamCtx, end := context.WithCancel(ctx)
		stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(streamCtx)
		if err != nil {
			end()
			return err
		}
		floodStreams.Store(n, &floodStream{stream, end})
	}
	found, _ := floodStreams.Load(n)
	if found == nil {
		return errors.New("no stream")
	}
	stream := found.(*floodStream).stream
	key := []byte(numberedKey("flood/", i%1000))
	create := &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: key}}
	if err := stream.Send(&pb.WatchRequest{RequestUnion: create}); err != nil {
		return err
	}
	for {
		answer, err := stream.Recv()
		if err != nil || answer.Created {
			return err
		}
	}
}

type floodStream struct {
	stream pb.Watch_WatchClient
	end    context.CancelFunc
}
