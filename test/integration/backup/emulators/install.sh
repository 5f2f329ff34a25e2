#!/bin/sh
# Installs Azurite and fake-gcs-server, the emulators of Azure Blob Storage and Google Cloud
# Storage, into ${BINNACLE_CACHE:-~/.cache/binnacle}/bin. The files in this directory pin their
# versions. A second run does nothing.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
own=$cache/emulators
mkdir -p "$cache/bin" "$own"
exec 9>"$own/lock"
flock 9

stamp=$(cat "$here/package-lock.json" "$here/go.sum" "$here/install.sh" | cksum)
[ "$(cat "$own/stamp" 2>/dev/null)" != "$stamp" ] || exit 0

cp "$here/package.json" "$here/package-lock.json" "$own"
(cd "$own" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error)
ln -sf "$own/node_modules/azurite/dist/src/blob/main.js" "$cache/bin/azurite-blob"
# The tag omits gRPC's service mesh packages, which take long to compile.
(cd "$here" && CGO_ENABLED=0 GOWORK=off GOFLAGS='' \
  go build -mod=readonly -tags disable_grpc_modules -trimpath -buildvcs=false -ldflags '-s -w' \
  -o "$cache/bin/fake-gcs-server" github.com/fsouza/fake-gcs-server)
echo "$stamp" >"$own/stamp"
