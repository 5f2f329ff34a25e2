package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The scenarios of the load `bulk` that use the JSON gateway.

const (
	jsonClients  = 50
	jsonWatchers = 30
)

var httpClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: jsonClients}}

// fields is a request. Go encodes []byte in base64, as the gateway expects.
type fields map[string]any

func prefixFields(prefix string) fields {
	return fields{"key": []byte(prefix), "range_end": []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

func (b *bulkLoad) open(path string, request fields) (io.ReadCloser, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	response, err := httpClient.Post(b.url+"/v3/"+path, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, fmt.Errorf("%s: %s", path, response.Status)
	}
	return response.Body, nil
}

// post checks the number of keys in the response.
func (b *bulkLoad) post(path string, request fields, expectedKeys int) error {
	body, err := b.open(path, request)
	if err != nil {
		return err
	}
	defer body.Close()
	response, err := io.ReadAll(body)
	if err != nil {
		return err
	}
	return expectCount("keys", countKeys(response), expectedKeys)
}

// countKeys does not parse the text, which would take the server's CPU.
func countKeys(text []byte) int { return bytes.Count(text, []byte(`"key"`)) }

func (b *bulkLoad) jsonGet() (func() error, error) {
	return func() error {
		return concurrently(b.total, jsonClients, func(i int) error {
			return b.post("kv/range", fields{"key": []byte(numberedKey(filledPrefix, i%b.keys))}, 1)
		})
	}, nil
}

// jsonWatch deletes a prefix that many JSON clients watch.
func (b *bulkLoad) jsonWatch() (func() error, error) {
	const prefix = "watched/"
	if err := b.fill(prefix); err != nil {
		return nil, err
	}
	watches := make([]*bufio.Reader, jsonWatchers)
	for n := range watches {
		body, err := b.open("watch", fields{"create_request": prefixFields(prefix)})
		if err != nil {
			return nil, err
		}
		watches[n] = bufio.NewReader(body)
		// The first line confirms that the watch was created.
		if _, err := watches[n].ReadBytes('\n'); err != nil {
			return nil, err
		}
	}
	return func() error {
		if _, err := b.client.Delete(context.Background(), prefix, clientv3.WithPrefix()); err != nil {
			return err
		}
		return concurrently(jsonWatchers, jsonWatchers, func(n int) error {
			// The events of one revision are in one response.
			line, err := watches[n].ReadBytes('\n')
			if err != nil {
				return err
			}
			return expectCount("events", countKeys(line), b.keys)
		})
	}, nil
}
