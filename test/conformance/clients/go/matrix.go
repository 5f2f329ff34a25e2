// Drives etcd's Go client. test/clients/drivers.ts describes the input and the output.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func runMatrix() {
	for _, place := range strings.Fields(os.Getenv("PLACES")) {
		name, urls, _ := strings.Cut(place, "=")
		drive(name, strings.Split(urls, ","))
	}
	select {}
}

func drive(place string, urls []string) {
	background := context.Background()
	client := must(clientv3.New(clientv3.Config{Endpoints: urls}))
	lease := must(client.Grant(background, int64(duration("TTL_SECONDS").Seconds()))).ID
	renewals := must(client.KeepAlive(background, lease))
	go func() {
		for range renewals {
		}
		fmt.Println(place, "lease lost")
	}()
	go func() {
		for response := range client.Watch(background, os.Getenv("SIGNAL_KEY")) {
			for _, event := range response.Events {
				fmt.Println(place, "watch ok", string(event.Kv.Value))
			}
		}
		fmt.Println(place, "watch lost")
	}()
	go repeat(place, "write", func(ctx context.Context) error {
		_, err := client.Put(ctx, "go/"+place, "value", clientv3.WithLease(lease))
		return err
	})
	go repeat(place, "lease", func(ctx context.Context) error {
		_, err := client.KeepAliveOnce(ctx, lease)
		return err
	})
}

func repeat(place, action string, call func(context.Context) error) {
	for ; ; time.Sleep(duration("INTERVAL_SECONDS")) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), duration("TIMEOUT_SECONDS"))
		if err := call(ctx); err != nil {
			fmt.Println(place, action, "failed", time.Since(began).Milliseconds(), err)
		} else {
			fmt.Println(place, action, "ok")
		}
		cancel()
	}
}

func duration(variable string) time.Duration {
	return must(time.ParseDuration(os.Getenv(variable) + "s"))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
