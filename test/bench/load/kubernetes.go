package main

import (
	"context"
	"flag"
	"fmt"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func init() { register("kubernetes-profile", kubernetesProfile) }

// kubernetesProfile sends `total` requests as the API servers of a cluster of --nodes would, at
// their rate: each node's lease is renewed every 10 s, pods are created, updated four times and
// deleted, and every API server watches every resource. Half of the requests that are not renewals
// are for pods.
func kubernetesProfile(args []string) (result, error) {
	flags := flag.NewFlagSet("kubernetes-profile", flag.ExitOnError)
	env := environmentFlags(flags)
	nodes := flags.Int("nodes", 5000, "nodes that renew their leases")
	podsPerSecond := flags.Int("pods-per-second", 20, "pods that are made and deleted")
	apiServers := flags.Int("api-servers", 3, "servers that watch every resource")
	warmUp := flags.Int("warm-up", 0, "unmeasured requests that are sent first, at the maximum rate")
	if err := flags.Parse(args); err != nil {
		return result{}, err
	}
	if err := env.dial(); err != nil {
		return result{}, err
	}
	profile := newProfile(env, *nodes, 200)
	if err := profile.createLeases(*nodes); err != nil {
		return result{}, err
	}
	events := profile.watchAll(context.Background(), *apiServers)
	requests := mix{nodes: *nodes, podsPerSecond: *podsPerSecond}
	work := make([]func(i int) error, env.clients)
	for n := range work {
		work[n] = func(i int) error {
			_, err := profile.send(requests, i)
			return err
		}
	}
	if _, err := workAll(work, *warmUp); err != nil {
		return result{}, err
	}
	if err := env.ready(); err != nil {
		return result{}, err
	}
	events.Store(0)
	loop := startOpenLoop(requests.rate(), func(n int) (string, error) {
		return profile.send(requests, n)
	})
	time.Sleep(time.Duration(env.total) * time.Second / time.Duration(requests.rate()))
	loop.stop()
	all := loop.window(0, 1<<62)
	if failed := all.errors(); failed > 0 {
		return result{}, fmt.Errorf("%d of %d requests failed: %v",
			failed, len(all), profile.failure.Load())
	}
	outcome := all.result()
	outcome.GeneratorCPUUs = env.generatorCPUUs()
	outcome.Extra = map[string]float64{
		"renewalP99Ms":     all.ofKind("renewal").result().P99Ms,
		"podP99Ms":         all.ofKind("pod").result().P99Ms,
		"eventsPerRequest": float64(events.Load()) / float64(outcome.Operations),
	}
	return outcome, nil
}

const renewalSeconds = 10

// What kube-apiserver sends about one pod, by the size of the object after it; 0 deletes it.
var podSteps = []int{5 << 10, 6 << 10, 7 << 10, 8 << 10, 10 << 10, 0}

// mix is the request rate of a cluster.
type mix struct{ nodes, podsPerSecond int }

func (m mix) rate() int { return m.nodes/renewalSeconds + m.podsPerSecond*len(podSteps) }

var resources = []string{
	"pods", "leases/kube-node-lease", "minions", "services/specs", "services/endpoints",
	"endpointslices", "configmaps", "secrets", "serviceaccounts", "namespaces", "events",
	"deployments", "replicasets", "statefulsets", "daemonsets", "jobs", "cronjobs",
	"persistentvolumes", "persistentvolumeclaims", "storageclasses", "csinodes", "csidrivers",
	"volumeattachments", "ingress", "networkpolicies", "roles", "rolebindings", "clusterroles",
	"clusterrolebindings", "priorityclasses", "poddisruptionbudgets", "horizontalpodautoscalers",
	"limitranges", "resourcequotas", "controllerrevisions", "podtemplates",
	"mutatingwebhookconfigurations", "validatingwebhookconfigurations", "flowschemas",
	"prioritylevelconfigurations",
}

// object is a key whose requests come one after the other.
type object struct {
	mutex       sync.Mutex
	modRevision int64
	step        int
	life        int
}

type profile struct {
	env     *environment
	leases  []object
	pods    []object
	values  [][]byte
	created int
	failure atomic.Value
}

// newProfile takes the number of pods that exist at a time. It must be a multiple of the 20
// namespaces.
func newProfile(env *environment, nodes, pods int) *profile {
	random := rand.New(rand.NewSource(1))
	made := &profile{env: env, leases: make([]object, nodes), pods: make([]object, pods)}
	for range 64 {
		made.values = append(made.values, []byte(randomValue(random, 10<<10)))
	}
	return made
}

func (p *profile) value(n, size int) []byte { return p.values[n%len(p.values)][:size] }

// createLeases creates those leases of the first `nodes` nodes that do not exist yet.
func (p *profile) createLeases(nodes int) error {
	first := p.created
	work := make([]func(i int) error, max(1, p.env.clients))
	for n := range work {
		work[n] = func(i int) error { return p.renew(first+i, nodes) }
	}
	_, err := workAll(work, nodes-first)
	p.created = max(first, nodes)
	return err
}

// send sends request n of the mix, in which renewals and pod requests are spread evenly.
func (p *profile) send(m mix, n int) (kind string, err error) {
	renewals := m.nodes / renewalSeconds
	before, now := n*renewals/m.rate(), (n+1)*renewals/m.rate()
	if now > before {
		return "renewal", p.renew(now-1, m.nodes)
	}
	return "pod", p.stepPod(n - before)
}

// renew writes the lease of a node if nobody else has: 400 to 600 bytes.
func (p *profile) renew(n, nodes int) error {
	node := n % nodes
	key := fmt.Appendf(nil, "/registry/leases/kube-node-lease/node-%05d", node)
	lease := &p.leases[node]
	lease.mutex.Lock()
	defer lease.mutex.Unlock()
	return p.write(node, key, lease, p.value(n, 400+n%200))
}

// stepPod sends the next request about one of the pods.
func (p *profile) stepPod(n int) error {
	pod := &p.pods[n%len(p.pods)]
	pod.mutex.Lock()
	defer pod.mutex.Unlock()
	key := fmt.Appendf(nil, "/registry/pods/namespace-%02d/pod-%04d-%06d",
		n%20, n%len(p.pods), pod.life)
	size := podSteps[pod.step]
	var value []byte
	if size > 0 {
		value = p.value(n, size)
	}
	if err := p.write(n, key, pod, value); err != nil {
		return err
	}
	if pod.step++; pod.step == len(podSteps) {
		pod.step, pod.modRevision = 0, 0
		pod.life++
	}
	return nil
}

// write is an optimistic update or, without a value, deletion.
func (p *profile) write(n int, key []byte, object *object, value []byte) error {
	request := update(key, value, object.modRevision)
	if value == nil {
		request.Success = []*pb.RequestOp{{Request: &pb.RequestOp_RequestDeleteRange{
			RequestDeleteRange: &pb.DeleteRangeRequest{Key: key},
		}}}
	}
	if object.modRevision == 0 {
		request.Failure = nil // a creation asks for nothing
	}
	answer, err := p.env.kv(n).Txn(context.Background(), request)
	if err == nil && !answer.Succeeded {
		err = fmt.Errorf("%s was not at revision %d", key, object.modRevision)
	}
	if err != nil {
		p.failure.Store(err.Error())
		// The write may have been applied, so the next one needs the current revision.
		read := &pb.RangeRequest{Key: key}
		if current, err := p.env.kv(n).Range(context.Background(), read); err == nil {
			object.modRevision = 0
			for _, kv := range current.Kvs {
				object.modRevision = kv.ModRevision
			}
		}
		return err
	}
	object.modRevision = answer.Header.Revision
	return nil
}

// watchAll opens a watch for each resource of each API server, with the previous value and progress
// notifications. It returns a counter of the events received.
func (p *profile) watchAll(ctx context.Context, apiServers int) *atomic.Int64 {
	var received atomic.Int64
	for server := range apiServers {
		for r, resource := range resources {
			client := p.env.conns[(server+r)%len(p.env.conns)]
			events := client.Watch(clientv3.WithRequireLeader(ctx), "/registry/"+resource+"/",
				clientv3.WithPrefix(), clientv3.WithPrevKV(),
				clientv3.WithProgressNotify(), clientv3.WithCreatedNotify())
			<-events
			go func() {
				for answer := range events {
					received.Add(int64(len(answer.Events)))
				}
			}()
		}
	}
	return &received
}
