#!/bin/sh
# Builds cert-manager's controllers at the version in go.mod, and copies its CRDs. They go to
# bin/cert-manager and cert-manager-crds/ in ${BINNACLE_CACHE:-~/.cache/binnacle}. Go's build cache
# makes a second run quick.
set -eu
cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
cd "$(dirname "$0")"
export CGO_ENABLED=0 GOWORK=off GOFLAGS=-mod=readonly
mkdir -p "$cache/bin" "$cache/cert-manager-crds"
go build -trimpath -buildvcs=false -ldflags '-s -w' -o "$cache/bin/cert-manager" .
module=$(go list -m -f '{{.Dir}}' github.com/cert-manager/cert-manager)
install -m 644 "$module"/deploy/crds/*.yaml "$cache/cert-manager-crds"
