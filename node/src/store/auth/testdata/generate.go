// Writes etcd-interval-tree.jsonl: what etcd's interval tree says of ranges.
//
//	cp generate.go test/conformance/go.mod test/conformance/go.sum FOLDER && cd FOLDER &&
//	  go run -mod=mod generate.go > etcd-interval-tree.jsonl
package main

import (
	"encoding/json"
	"math/rand"
	"os"

	"go.etcd.io/etcd/pkg/v3/adt"
)

// Tree holds intervals in the order of their insertion, and for each query whether they intersect
// it and contain it.
type Tree struct {
	Intervals [][2]string `json:"intervals"`
	Queries   [][2]string `json:"queries"`
	Responses []string    `json:"responses"`
}

func key(r *rand.Rand) string {
	k := make([]byte, 1+r.Intn(2))
	for i := range k {
		k[i] = byte('a' + r.Intn(8))
	}
	return string(k)
}

func tree(r *rand.Rand) Tree {
	var t Tree
	tree := adt.NewIntervalTree()
	for n := 1 + r.Intn(12); n > 0; n-- {
		begin, end := key(r), key(r)
		if begin >= end {
			end = begin + "\x00"
		}
		if r.Intn(12) == 0 {
			end = ""
		}
		t.Intervals = append(t.Intervals, [2]string{begin, end})
		tree.Insert(adt.NewBytesAffineInterval([]byte(begin), []byte(end)), struct{}{})
	}
	for range 40 {
		begin, end := key(r), key(r) // often the wrong way round
		if r.Intn(12) == 0 {
			end = ""
		}
		query := adt.NewBytesAffineInterval([]byte(begin), []byte(end))
		answer := ""
		if tree.Contains(query) {
			answer = "contains"
		}
		if tree.Intersects(adt.NewBytesAffinePoint([]byte(begin))) {
			answer += " begin"
		}
		t.Queries = append(t.Queries, [2]string{begin, end})
		t.Responses = append(t.Responses, answer)
	}
	return t
}

func main() {
	r := rand.New(rand.NewSource(1))
	for range 60 {
		json.NewEncoder(os.Stdout).Encode(tree(r))
	}
}
