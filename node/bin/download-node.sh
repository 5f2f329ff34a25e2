#!/bin/sh
# download-node.sh PACKAGE@VERSION INTEGRITY DIRECTORY
#
# Writes the Node binary of an npm package to DIRECTORY/node. npm downloads the package, so the
# registry, proxy, credentials and cache of the current directory's project apply.
spec=$1 integrity=$2 directory=$3
fail() { printf 'binnacle: cannot download %s: %s\n' "$spec" "$1"; exit 1; }

# npm runs `node`, which would resolve to Binnacle's wrapper and recurse.
[ -z "${BINNACLE_DOWNLOADING:-}" ] ||
  fail "Binnacle's node/bin directory comes before the machine's Node on PATH"
export BINNACLE_DOWNLOADING=1
command -v npm >/dev/null || fail 'npm is not on PATH'
(umask 022 && mkdir -p "$directory") && work=$(mktemp -d "$directory/download.XXXXXX") ||
  fail "$directory is not writable"
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
# A service account may have no home directory for npm's cache.
[ -w "${HOME:-/nowhere}" ] || export npm_config_cache="$work/cache"

printf 'binnacle: downloading %s to %s (first run only)\n' "$spec" "$directory"
# --force: a project may forbid npm in its devEngines.
pack() {
  npm pack "$spec" --json "$@" --force --ignore-scripts --loglevel=error \
    --pack-destination "$work" >"$work/report.json" 2>"$work/errors"
}
# The cache avoids the network, but its list of versions can be older than this release of Node.
pack --offline || pack --prefer-offline=false --prefer-online || fail "$(cat "$work/errors")"
# npm reports the checksum of the file that it has written.
sed -n 's/^ *"integrity": "\(.*\)",\{0,1\}$/\1/p' "$work/report.json" | grep -qxF "$integrity" ||
  fail "the registry's archive does not have the checksum that this release was built with ($integrity)"
# The binary is renamed only when complete, so that neither a full disk nor a concurrent first run
# leaves a partial one.
tar -xzf "$work"/*.tgz --no-same-owner -C "$work" package/bin/node &&
  chmod 755 "$work/package/bin/node" && mv -f "$work/package/bin/node" "$directory/node" ||
  fail "cannot unpack it to $directory, which needs 200 MB of free space"
