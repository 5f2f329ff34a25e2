#!/bin/sh
# Builds the programs that the tests run, from the Go module proxy: etcd's own, which decide what is
# right; helm, which renders the chart; versitygw, an S3 server for the backups; and cosign with a
# registry, which take a release.
#
#   build-oracles.sh [NAME...]
#
# The default names are etcd, etcd-last-release, etcd-3.5, etcdctl, etcdutl, bbolt, benchmark,
# behaviour.test, e2e.test, helm, versitygw, cosign and registry. The others are writer, argo
# (Argo CD's engine), helm4 and any-helm (any Helm 3). The last two are downloaded if possible, to
# save the build.
#
# The go.mod here and those in the subdirectories pin the versions. Programs go to
# ${BINNACLE_CACHE:-~/.cache/binnacle}/bin, each with a NAME.stamp that holds the checksum of the
# files that pin it. A program that is up to date is kept, so a second run takes a second.
#
# behaviour.test and e2e.test are etcd's suites (tests/v3/common and tests/v3/e2e, tag e2e). The
# directories of their module that they read are copied to behaviour/, next to bin/.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
bin=$cache/bin
command -v go >/dev/null || { echo "build-oracles.sh: Go 1.27 or later is needed" >&2; exit 1; }
mkdir -p "$bin"
# Two runs at once would build everything twice: the second waits for the first.
exec 9>"$cache/build.lock"
flock 9

stamp() {
  cat "$1/go.mod" "$1/go.sum" "$1"/*.go "$1"/writer/*.go "$here/build-oracles.sh" 2>/dev/null |
    cksum
}

build() { # NAME MODULE-FOLDER build|test PACKAGE
  now=$(stamp "$here/$2")
  [ ! -x "$bin/$1" ] || [ "$(cat "$bin/$1.stamp" 2>/dev/null)" != "$now" ] || return 0
  began=$(date +%s)
  case $3 in
    build) set -- "$@" build ;;
    test) set -- "$@" "test -c -tags e2e" ;;
  esac
  # shellcheck disable=SC2086  # the sub-command is several words
  (cd "$here/$2" && CGO_ENABLED=0 GOWORK=off GOFLAGS='' \
    go $5 -mod=readonly -trimpath -buildvcs=false -ldflags "-s -w ${ldflags:-}" -o "$bin/.$1" "$4")
  mv "$bin/.$1" "$bin/$1"
  case $1 in *.test) copy_fixtures "${4##*/}" ;; esac
  echo "$now" >"$bin/$1.stamp"
  echo "oracle $1: built in $(($(date +%s) - began)) s" >&2
}

copy_fixtures() { # PACKAGE
  module=$(cd "$here" && GOFLAGS='' go list -m -mod=readonly -f '{{.Dir}}' go.etcd.io/etcd/tests/v3)
  mkdir -p "$cache/behaviour"
  rm -rf "$cache/behaviour/$1" "$cache/behaviour/fixtures"
  cp -r "$module/$1" "$module/fixtures" "$cache/behaviour/"
  chmod -R u+w "$cache/behaviour"
}

# Without a cluster, helm renders for the Kubernetes version that its linker flags set, as in its
# Makefile.
helm_ldflags() {
  for package in chartutil lint/rules; do
    printf ' -X helm.sh/helm/v3/pkg/%s.k8sVersionMajor=1' $package
    printf ' -X helm.sh/helm/v3/pkg/%s.k8sVersionMinor=36' $package
  done
}

download_helm() { # NAME VERSION
  # A Helm that was built here has a stamp, and follows its pin.
  [ ! -e "$bin/$1.stamp" ] || return 1
  [ ! -x "$bin/$1" ] || return 0
  command -v micromamba >/dev/null &&
    micromamba create -y -q -p "$cache/conda-helm" --override-channels -c conda-forge \
      "kubernetes-helm=$2" >&2 &&
    mv "$cache/conda-helm/bin/helm" "$bin/$1" && rm -r "$cache/conda-helm"
}

build_helm() { ldflags=$(helm_ldflags) build helm helm build helm.sh/helm/v3/cmd/helm; }

[ $# -gt 0 ] || set -- etcd etcd-last-release etcd-3.5 etcdctl etcdutl bbolt benchmark \
  behaviour.test e2e.test helm versitygw cosign registry
for name in "$@"; do
  case $name in
    etcd) build etcd . build go.etcd.io/etcd/server/v3 ;;
    etcd-last-release) build etcd-last-release former build go.etcd.io/etcd/server/v3 ;;
    etcd-3.5) build etcd-3.5 etcd-3.5 build go.etcd.io/etcd/server/v3 ;;
    etcdctl | etcdutl) build "$name" . build "go.etcd.io/etcd/$name/v3" ;;
    bbolt) build bbolt . build go.etcd.io/bbolt/cmd/bbolt ;;
    benchmark) build benchmark benchmark build go.etcd.io/etcd/v3/tools/benchmark ;;
    helm) build_helm ;;
    any-helm) download_helm helm 3.19.0 || build_helm ;;
    helm4) download_helm helm4 4.2.0 || build helm4 helm4 build helm.sh/helm/v4/cmd/helm ;;
    writer) build writer . build ./writer ;;
    argo) build argo argo build . ;;
    versitygw) build versitygw versitygw build github.com/versity/versitygw/cmd/versitygw ;;
    cosign) build cosign cosign build github.com/sigstore/cosign/v3/cmd/cosign ;;
    registry) build registry cosign build github.com/google/go-containerregistry/cmd/registry ;;
    behaviour.test) build behaviour.test . test go.etcd.io/etcd/tests/v3/common ;;
    e2e.test) build e2e.test . test go.etcd.io/etcd/tests/v3/e2e ;;
    *) echo "build-oracles.sh: unknown oracle: $name" >&2; exit 2 ;;
  esac
done
