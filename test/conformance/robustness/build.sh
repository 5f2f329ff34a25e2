#!/bin/sh
# Builds robustness.test: etcd's robustness suite (tests/v3/robustness) with faults_test.go as its
# entry point.
#
# ../go.mod pins the version. The program goes to ${BINNACLE_CACHE:-~/.cache/binnacle}/bin, and the
# certificates that it reads to robustness/fixtures next to bin/. A build that is up to date is
# kept.
set -eu
here=$(cd "$(dirname "$0")" && pwd -P)
cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
program=$cache/bin/robustness.test
command -v go >/dev/null ||
  { echo "robustness/build.sh: Go 1.27 or later is required" >&2; exit 1; }
mkdir -p "$cache/bin" "$cache/robustness/run"
exec 9>"$cache/robustness/build.lock"
flock 9

cd "$here"
stamp=$(cat ../go.mod ../go.sum ./*.go build.sh | cksum)
[ ! -x "$program" ] || [ "$(cat "$program.stamp" 2>/dev/null)" != "$stamp" ] || exit 0

began=$(date +%s)
# Go lists this package's imports in go.mod, at the versions that are already pinned there, so give
# it a copy of go.mod to write to.
cp ../go.mod ../go.sum "$cache/robustness/"
export CGO_ENABLED=0 GOWORK=off GOFLAGS=-mod=mod
modfile=-modfile=$cache/robustness/go.mod
go mod download "$modfile" go.etcd.io/etcd/tests/v3
module=$(go list "$modfile" -m -f '{{.Dir}}' go.etcd.io/etcd/tests/v3)
# The function that runs a scenario is in the suite's main_test.go, which cannot be imported. The
# overlay adds that file to this package.
overlay=$cache/robustness/overlay.json
printf '{"Replace": {"%s": "%s"}}\n' "$here/main_test.go" "$module/robustness/main_test.go" \
  >"$overlay"
go test "$modfile" -c -tags e2e -overlay "$overlay" -vet=off -trimpath -buildvcs=false \
  -ldflags '-s -w' -o "$program.new" .
mv "$program.new" "$program"
rm -rf "$cache/robustness/fixtures"
cp -r "$module/fixtures" "$cache/robustness/"
chmod -R u+w "$cache/robustness/fixtures"
echo "$stamp" >"$program.stamp"
echo "oracle robustness.test: built in $(($(date +%s) - began)) s" >&2
