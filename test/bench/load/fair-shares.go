package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand"
	"net"
	"os"
	"os/exec"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

func init() { register("fair-shares", fairShares) }

// fairShares lets --others clients send a few requests a second each, half of them puts and half
// linearizable reads, first alone and then beside one client that sends all it can. Each client has
// an address of its own where the servers are on loopback. extra.growth is the others' 99th
// percentile beside the flood over that before.
func fairShares(args []string) (result, error) {
	flags := flag.NewFlagSet("fair-shares", flag.ExitOnError)
	env := environmentFlags(flags)
	others := flags.Int("others", 50, "clients beside the flood")
	rate := flags.Int("rate", 20, "requests of each of them a second")
	calm := flags.Duration("calm", 5*time.Second, "time without the flood")
	flooded := flags.Duration("flooded", 5*time.Second, "time beside the flood")
	kind := flags.String("flood", "puts",
		"what the flood consists of: puts, lists, watches or nothing")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	for n := range *others {
		endpoint := env.target.endpoints()[n%len(env.target.endpoints()):][:1]
		client, err := env.target.dialFrom(fmt.Sprintf("127.0.1.%d", n+1), endpoint)
		if err != nil {
			return result{}, err
		}
		env.conns = append(env.conns, client)
		if _, err := client.Get(context.Background(), "warm"); err != nil {
			return result{}, err
		}
	}
	if err := env.ready(); err != nil {
		return result{}, err
	}
	load := steadyLoad{prefix: "steady/", keys: 1000, valueSize: 256, putPercent: 50}
	loop := startOpenLoop(*others**rate, func(n int) (string, error) {
		put := n*37%100 < load.putPercent
		return kindOf(put), load.request(env.conns[n%len(env.conns)], n, put)
	})
	// The first requests of all find cold code.
	const warmUp = time.Second / 2
	time.Sleep(warmUp + *calm)
	calmEnd := loop.elapsed()
	flood, err := startFlood(*kind, env.target)
	if err != nil {
		return result{}, err
	}
	time.Sleep(time.Second / 2)
	from := loop.elapsed()
	time.Sleep(*flooded)
	to := loop.elapsed()
	done, err := flood.stop()
	loop.stop()
	if err != nil {
		return result{}, err
	}
	before, meanwhile := loop.window(warmUp, calmEnd), loop.window(from, to)
	if failed := meanwhile.errors() + before.errors(); failed > 0 {
		return result{}, fmt.Errorf("%d requests never succeeded", failed)
	}
	outcome, calmly := meanwhile.result(), before.result()
	outcome.GeneratorCPUUs = env.generatorCPUUs()
	outcome.Extra = map[string]float64{
		"calmP50Ms": calmly.P50Ms, "calmP99Ms": calmly.P99Ms,
		"putP99Ms":      meanwhile.ofKind("put").result().P99Ms,
		"calmPutP99Ms":  before.ofKind("put").result().P99Ms,
		"readP99Ms":     meanwhile.ofKind("read").result().P99Ms,
		"calmReadP99Ms": before.ofKind("read").result().P99Ms,
		"p50Growth":     outcome.P50Ms / calmly.P50Ms, "growth": outcome.P99Ms / calmly.P99Ms,
		"floodPerSecond": done / (to - calmEnd).Seconds(),
	}
	return outcome, nil
}

// dialFrom creates a client with its own source address, if the server is on loopback and all of
// 127/8 is available.
func (to *target) dialFrom(address string, endpoints []string) (*clientv3.Client, error) {
	dial := func(ctx context.Context, server string) (net.Conn, error) {
		dialer := net.Dialer{}
		if host, _, err := net.SplitHostPort(server); err == nil && net.ParseIP(host).IsLoopback() {
			dialer.LocalAddr = &net.TCPAddr{IP: net.ParseIP(address)}
		}
		return dialer.DialContext(ctx, "tcp", server)
	}
	return to.dialTo(endpoints, grpc.WithContextDialer(dial))
}

type floodProcess struct {
	command *exec.Cmd
	output  *os.File
}

// startFlood runs the flood in a separate process, on the CPU time that is left over, so that the
// server is what is measured.
func startFlood(kind string, to *target) (*floodProcess, error) {
	if kind == "nothing" {
		return &floodProcess{}, nil
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer writer.Close()
	words := []string{"--idle", "0", os.Args[0], "flood", "--kind", kind}
	command := exec.Command("chrt", append(words, to.words()...)...)
	command.Stdout, command.Stderr = writer, os.Stderr
	return &floodProcess{command, reader}, command.Start()
}

// stop has the number of requests that were answered.
func (flood *floodProcess) stop() (float64, error) {
	if flood.command == nil {
		return 0, nil
	}
	if err := flood.command.Process.Signal(os.Interrupt); err != nil {
		return 0, err
	}
	var done float64
	if _, err := fmt.Fscan(flood.output, &done); err != nil {
		return 0, fmt.Errorf("the flood told nothing: %w", err)
	}
	return done, flood.command.Wait()
}

func valueOf(n int) string { return randomValue(rand.New(rand.NewSource(int64(n))), 256) }
