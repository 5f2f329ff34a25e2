#!/usr/bin/env bash
# install.sh RELEASE: installs a released commit into the cache unless it is there, and prints its
# directory.
set -euo pipefail
main=$(cd "$(dirname "$0")/../.." && pwd)
cache=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
release=${1:?usage: install.sh RELEASE}

fatal() {
  echo "$*" >&2
  exit 1
}

commit=$(git -C "$main" rev-parse --verify -q "$release^{commit}") ||
  fatal "release $release is not in this clone's history; run: git fetch --unshallow"
directory=$cache/released/$commit
mkdir -p "$cache/released" "$cache/log"
exec 9>"$cache/released/lock"
# A test that only needs the path must not wait while another release is installed.
[ -e "$directory/.ready" ] || flock 9
if [ ! -e "$directory/.ready" ]; then
  echo "installing release $release" >&2
  rm -rf "$directory"
  (
    git clone -q --no-checkout "$main" "$directory" && cd "$directory" &&
      git checkout -q "$commit" && npm ci && touch .ready
  ) >"$cache/log/released.log" 2>&1 ||
    fatal "cannot install release $release; see $cache/log/released.log"
fi
echo "$directory"
