// An application that writes, reads and watches with etcd's Go client until its input ends. It
// prints a line for each thing that happens, which test/e2e/store/bystander.ts checks.
//
//	writer ADDRESS PREFIX WATCH-REVISION [TLS-DIRECTORY]
//
// It logs in as root if ROOT_PASSWORD is set.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

const timeout = 10 * time.Second

func main() {
	address, prefix := os.Args[1], os.Args[2]
	// Server certificates name localhost, but not the address of a Service.
	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, "tcp", address)
	})
	// With keepalives, as in kube-apiserver.
	config := clientv3.Config{
		Endpoints: []string{"http://localhost:2379"}, DialOptions: []grpc.DialOption{dial},
		DialKeepAliveTime: timeout, DialKeepAliveTimeout: timeout,
	}
	if config.Password = os.Getenv("ROOT_PASSWORD"); config.Password != "" {
		config.Username = "root"
	}
	if len(os.Args) > 4 {
		files := os.Args[4]
		config.Endpoints[0] = "https://localhost:2379"
		config.TLS = must(transport.TLSInfo{
			TrustedCAFile: files + "/ca.crt",
			CertFile:      files + "/tls.crt",
			KeyFile:       files + "/tls.key",
		}.ClientConfig())
	}
	client := must(clientv3.New(config))
	go watch(client, prefix, must(strconv.ParseInt(os.Args[3], 10, 64)))
	go write(client, config, prefix)
	must(io.Copy(io.Discard, os.Stdin))
}

// Each key is sent once, which reveals writes that are lost or repeated.
func write(client *clientv3.Client, config clientv3.Config, prefix string) {
	for count := 0; ; count++ {
		key := fmt.Sprintf("%s%d-%d", prefix, os.Getpid(), count)
		fmt.Println("sent", key)
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		if response, err := client.Put(ctx, key, ""); err != nil {
			fail("put", err)
		} else {
			fmt.Println("ok", key, response.Header.Revision)
			if count%8 == 0 {
				go read(config, key, response.Header.Revision)
			}
		}
		cancel()
		time.Sleep(250 * time.Millisecond)
	}
}

// A new connection checks the certificates again, and usually reaches another member.
func read(config clientv3.Config, key string, revision int64) {
	config.DialTimeout = timeout
	client, err := clientv3.New(config)
	if err != nil {
		fail("login", err)
		return
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	if response, err := client.Get(ctx, key); err != nil {
		fail("get", err)
	} else if len(response.Kvs) == 0 {
		fmt.Println("stale", key, revision)
	}
}

func watch(client *clientv3.Client, prefix string, from int64) {
	for ; ; time.Sleep(time.Second) {
		for response := range client.Watch(
			context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithRev(from),
		) {
			if response.CompactRevision != 0 {
				from = response.CompactRevision
				fmt.Println("compacted", prefix, from)
			} else if err := response.Err(); err != nil {
				fail("watch", err)
			}
			for _, event := range response.Events {
				from = event.Kv.ModRevision + 1
				fmt.Println("event", string(event.Kv.Key), event.Kv.ModRevision)
			}
		}
	}
}

func fail(call string, err error) {
	fmt.Printf("failed %s %s %q\n", time.Now().UTC().Format(time.TimeOnly), call, err)
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
