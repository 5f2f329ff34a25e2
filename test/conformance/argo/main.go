// Keeps a namespace in sync with a file of manifests, using Argo CD's engine. Like an Application
// with automated sync and selfHeal, it prunes nothing and ignores no field. It prints a line of
// JSON whenever its status changes.
//
//	argo [-replace] NAMESPACE FILE
package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/argoproj/gitops-engine/pkg/cache"
	"github.com/argoproj/gitops-engine/pkg/diff"
	"github.com/argoproj/gitops-engine/pkg/engine"
	"github.com/argoproj/gitops-engine/pkg/health"
	"github.com/argoproj/gitops-engine/pkg/sync"
	"github.com/argoproj/gitops-engine/pkg/sync/common"
	"github.com/argoproj/gitops-engine/pkg/sync/hook"
	"github.com/argoproj/gitops-engine/pkg/utils/kube"
	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
)

const tracking = "argocd.argoproj.io/tracking-id"

// The shortest pause that Argo CD makes between two attempts to heal.
const selfHealPause = 2 * time.Second

type objects = []*unstructured.Unstructured

type status struct {
	// The SHA-256 of the file that was last synced.
	Revision  string   `json:"revision"`
	OutOfSync []string `json:"outOfSync"`
	Unhealthy []string `json:"unhealthy"`
	Failures  []string `json:"failures"`
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func isTracked(resource *cache.Resource) bool { return resource.Info == true }

func read(path string) (objects, string) {
	text := must(os.ReadFile(path))
	targets := must(kube.SplitYAML(text))
	for _, target := range targets {
		must(0, unstructured.SetNestedField(target.Object, "test", "metadata", "annotations", tracking))
	}
	return targets, fmt.Sprintf("%x", sha256.Sum256(text))
}

func compare(
	cluster cache.ClusterCache, targets objects, namespace string,
) (outOfSync, unhealthy []string) {
	managed := must(cluster.GetManagedLiveObjs(targets, isTracked))
	pairs := sync.Reconcile(targets, managed, namespace, cluster)
	for i, target := range pairs.Target {
		live := pairs.Live[i]
		switch {
		case target == nil:
			outOfSync = append(outOfSync, live.GetKind()+"/"+live.GetName())
		case hook.Skip(target):
			continue
		case live == nil || must(diff.Diff(target, live)).Modified:
			outOfSync = append(outOfSync, target.GetKind()+"/"+target.GetName())
		}
		if live == nil {
			continue
		}
		found := must(health.GetResourceHealth(live, nil))
		if found != nil && found.Status != health.HealthStatusHealthy {
			unhealthy = append(unhealthy, live.GetKind()+"/"+live.GetName())
		}
	}
	return outOfSync, unhealthy
}

func main() {
	replace := flag.Bool("replace", false, "the sync option Replace=true")
	flag.Parse()
	namespace, path, quiet := flag.Arg(0), flag.Arg(1), logr.Discard()
	config := must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG")))
	config.QPS, config.Burst = 50, 100
	describe := func(live *unstructured.Unstructured, isRoot bool) (any, bool) {
		return isRoot && live.GetAnnotations()[tracking] != "", true
	}
	cluster := cache.NewClusterCache(config,
		cache.SetNamespaces([]string{namespace}),
		cache.SetLogr(quiet),
		cache.SetPopulateResourceInfoHandler(describe),
	)
	argo := engine.NewEngine(config, cluster, engine.WithLogr(quiet))
	must(argo.Run())

	var state status
	var shown string
	var syncedAt time.Time
	for ; ; time.Sleep(250 * time.Millisecond) {
		targets, revision := read(path)
		state.OutOfSync, state.Unhealthy = compare(cluster, targets, namespace)
		if line := string(must(json.Marshal(state))); line != shown {
			shown = line
			fmt.Println(line)
		}
		isNew := revision != state.Revision
		if !isNew && (len(state.OutOfSync) == 0 || time.Since(syncedAt) < selfHealPause) {
			continue
		}
		// Healing applies only what has drifted.
		isDue := func(_ kube.ResourceKey, target, live *unstructured.Unstructured) bool {
			return isNew || target == nil || live == nil || must(diff.Diff(target, live)).Modified
		}
		results := must(argo.Sync(context.Background(), targets, isTracked, revision, namespace,
			sync.WithReplace(*replace), sync.WithResourcesFilter(isDue), sync.WithLogr(quiet)))
		state.Revision, state.Failures, syncedAt = revision, nil, time.Now()
		for _, result := range results {
			if result.Status == common.ResultCodeSyncFailed {
				state.Failures = append(state.Failures, result.Message)
			}
		}
	}
}
