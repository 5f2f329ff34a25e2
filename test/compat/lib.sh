# shellcheck shell=bash
# Shared by data.sh and surface.sh: installs the last release, counts results, and stops what
# was started.
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
MAIN=$(cd "$here/../.." && pwd)
export CACHE=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}
export HELM_CACHE_HOME=$CACHE/helm HELM_CONFIG_HOME=$CACHE/helm HELM_DATA_HOME=$CACHE/helm
export KUBECONFIG=/dev/null NO_COLOR=1
unset "${!ETCD@}"

fatal() {
  echo "$*"
  exit 1
}

"$MAIN/test/conformance/build-oracles.sh" etcdctl any-helm || fatal "cannot build etcdctl and helm"
old=$("$here/install.sh" "$(awk '{ print $1; exit }' "$here/releases.txt")") || exit 1
(cd "$MAIN" && npm run --silent prepare) >"$CACHE/log/main.log" 2>&1 ||
  fatal "npm run prepare failed; see $CACHE/log/main.log"

work=$(mktemp -d "${TMPDIR:-/tmp}/compat.XXXXXX")
cd "$work" || exit 1
failed=0 passed=0 sites=()

ok() {
  passed=$((passed + 1))
  echo "ok    $*"
}

bad() {
  failed=$((failed + 1))
  echo "FAIL  $*"
}

note() { echo "note  $*"; }

# check NAME COMMAND...: passes if the command succeeds, and prints its output if it fails.
check() {
  local name=$1 out
  shift
  if ! out=$("$@" 2>&1); then
    bad "$name"
    head -n 40 <<<"$out" | cut -c1-300 | sed 's/^/        /'
  elif [[ -z $out || $out == *$'\n'* ]]; then
    ok "$name"
  else
    ok "$name: $out"
  fi
}

clean() {
  local site child
  for site in "${sites[@]}"; do (cd "$site" && npm stop >/dev/null 2>&1); done
  for child in $(jobs -pr); do
    kill -9 "$child"
    wait "$child"
  done 2>/dev/null
  if [ -n "${KEEP:-}" ]; then echo "kept: $work"; else rm -rf "$work"; fi
}
trap clean EXIT
trap 'exit 130' INT TERM

# run_parts DEFAULT-PARTS [PART...]: runs the named functions, prints the summary and exits.
run_parts() {
  local known=$1 part began
  shift
  # shellcheck disable=SC2086
  [ $# -gt 0 ] || set -- $known
  for part in "$@"; do
    [[ " $known " == *" $part "* ]] || fatal "unknown part $part; choose from: $known"
    began=$SECONDS
    "$part"
    echo "== $part: $((SECONDS - began)) s"
  done
  trap - EXIT
  clean
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}

released_node() { "$old/node_modules/.bin/node" --disable-warning=ExperimentalWarning "$@"; }

# ports COUNT: prints the first of that many consecutive free ports.
ports() {
  released_node -e 'require(process.argv[1])
    .freePortRange(Number(process.argv[2]))
    .then((port) => console.log(`${port}`))' \
    "$MAIN/node/src/foundation/platform/testing/ports.ts" "$1"
}

# member CHECKOUT NAME CLIENT-PORT CLUSTER [FLAG...]: starts a member on NAME.etcd and sets $pid.
# Its peer port is CLIENT-PORT + 1.
member() {
  local checkout=$1 name=$2 client=http://127.0.0.1:$3 peer=http://127.0.0.1:$(($3 + 1)) cluster=$4
  shift 4
  "$checkout/node_modules/.bin/binnacle" --name "$name" --data-dir "$name.etcd" \
    --initial-cluster "$cluster" \
    --listen-client-urls "$client" --advertise-client-urls "$client" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" "$@" >>"$name.log" 2>&1 &
  pid=$!
}

# healthy PORT: waits until the member is ready.
healthy() {
  for _ in $(seq 120); do
    if ! kill -0 "$pid" 2>/dev/null; then
      echo "the member exited:"
      tail -n 3 ./*.log
      return 1
    fi
    curl -fs -m 5 "http://127.0.0.1:$1/readyz" >/dev/null && return
    sleep 0.5
  done
  echo "not ready after 60 s"
  return 1
}

stop() {
  kill "$1" 2>/dev/null
  wait "$1" 2>/dev/null || true
}

# gone OLD NEW: prints the lines of OLD that NEW lacks, compared up to the first tab. A trailing ?
# marks an optional name.
gone() {
  awk -F'\t' '
    NR == FNR { now[$1]; next }
    !($1 in now) && !seen[$1]++ {
      optional = $1 ~ /\?$/
      twin = optional ? substr($1, 1, length($1) - 1) : $1 "?"
      print (twin in now ? (optional ? "no longer optional: " : "now optional: ") : "removed: ") $1
      some = 1
    }
    END { exit some }' "$2" "$1"
}

same() {
  diff "$1" "$2" | grep '^[<>]' | cut -c1-400 | sed 's/^</released:/; s/^>/new:     /'
  [ "${PIPESTATUS[0]}" = 0 ]
}
