// An application that writes with etcd's Go client until it is stopped. It prints `ok KEY` for each
// acknowledged write, and `failed REASON` for the others.
//
//	writer ADDRESS TLS-DIRECTORY
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

func main() {
	address, files := os.Args[1], os.Args[2]
	tls, err := transport.TLSInfo{TrustedCAFile: files + "/ca.crt", CertFile: files + "/tls.crt", KeyFile: files + "/tls.key"}.ClientConfig()
	if err != nil {
		log.Fatal(err)
	}
	// Server certificates name localhost, but not the address of a Service.
	dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		return (&net.Dialer{Timeout: 2 * time.Second}).DialContext(ctx, "tcp", address)
	})
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{"https://localhost:2379"}, TLS: tls, DialOptions: []grpc.DialOption{dial}})
	if err != nil {
		log.Fatal(err)
	}
	for count := 0; ; count++ {
		key := fmt.Sprintf("go/%d/%d", os.Getpid(), count)
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		if _, err := client.Put(ctx, key, ""); err == nil {
			fmt.Println("ok", key)
		} else {
			fmt.Println("failed", err)
		}
		cancel()
		time.Sleep(100 * time.Millisecond)
	}
}
