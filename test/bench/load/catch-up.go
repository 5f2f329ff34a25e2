package main

import (
	"context"
	"flag"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() { register("catch-up", catchUp) }

// catchUp waits until a new member serves the revision that the cluster had a moment earlier.
// extra.timedOut is 1 if it never does.
func catchUp(args []string) (result, error) {
	flags := flag.NewFlagSet("catch-up", flag.ExitOnError)
	target := targetFlags(flags)
	member := flags.String("member", "", "client URL of the new member")
	timeout := flags.Duration("timeout", 2*time.Minute, "when to give up")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	began, timedOut := time.Now(), 1.0
	for time.Since(began) < *timeout {
		wanted := revisionOf(target, target.endpoints())
		time.Sleep(250 * time.Millisecond)
		if wanted > 0 && revisionOf(target, []string{*member}) >= wanted {
			timedOut = 0
			break
		}
	}
	return result{
		Operations: 1,
		Seconds:    time.Since(began).Seconds(),
		Extra:      map[string]float64{"timedOut": timedOut},
	}, nil
}

// revisionOf returns 0 if there is no response. It uses a new connection, to avoid gRPC's
// reconnection backoff.
func revisionOf(to *target, endpoints []string) int64 {
	client, err := to.dialTo(endpoints)
	if err != nil {
		return 0
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	response, err := client.Get(ctx, "catch-up", clientv3.WithSerializable())
	if err != nil {
		return 0
	}
	return response.Header.Revision
}
