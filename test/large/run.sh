#!/usr/bin/env bash
# Takes a large database through every maintenance operation, and checks its content after each.
#
#   test/large/run.sh MEMBERS GIGABYTES
#
# It fails if a member would have failed the kit's liveness probe. The data is deleted afterwards.
# Run `npm run bench -- --short` once before, which builds the load generator.
set -euo pipefail
members=${1:?the number of members} gigabytes=${2:?the size of the database in GB}
root=$(cd "$(dirname "$0")/../.." && pwd)
binnacle=${BINNACLE_BIN:-$root/node/bin/binnacle}
tools=${BINNACLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/binnacle}/bin
keys=$(awk "BEGIN { print int($gigabytes * 100000) }")
work=$(mktemp -d)
cd "$work" # backups write a status file to the working directory
declare -A pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null; wait 2>/dev/null; rm -rf "$work"' EXIT

fail() {
  tail -n 5 "$work"/*.log >&2 || true
  echo "FAILED: $*" >&2
  exit 1
}

# A restore in place needs a staged copy per member, the backup and its download.
copies=$((members == 1 ? 2 : 2 * members + 2))
needed=$(awk "BEGIN { print int($gigabytes * 1.06 * $copies + 1) }")
free=$(df --output=avail -BGB "$work" | tr -dc 0-9)
[ "$free" -ge "$needed" ] || fail "$work has $free GB free and needs $needed GB; set TMPDIR"

client() { echo "http://127.0.0.1:$((23790 + $1))"; }
peer() { echo "http://127.0.0.1:$((23800 + $1))"; }
all=$(seq 1 "$members")
endpoints=$(for n in $all; do client "$n"; done | paste -sd,)
cluster=$(for n in $all; do echo "m$n=$(peer "$n")"; done | paste -sd,)
ctl() { "$tools/etcdctl" --command-timeout 1h "$@"; }

start() { # MEMBER
  "$binnacle" --name "m$1" --data-dir "$work/m$1" --initial-cluster "$cluster" --data-check \
    --listen-client-urls "$(client "$1")" --advertise-client-urls "$(client "$1")" \
    --listen-peer-urls "$(peer "$1")" --initial-advertise-peer-urls "$(peer "$1")" \
    --quota-backend-bytes $((keys * 20000 + 2 ** 30)) >>"$work/m$1.log" 2>&1 &
  pids[$1]=$!
}

stop() { # MEMBER SIGNAL
  peak=$(awk '/VmHWM/ { print int($2 / 1024) }' "/proc/${pids[$1]}/status")
  echo "  m$1 had at most $peak MiB resident"
  kill "-$2" "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
  unset "pids[$1]"
}

healthy() {
  for n in $all; do
    until curl -sf -m 5 "$(client "$n")/readyz" >/dev/null; do
      kill -0 "${pids[$n]}" 2>/dev/null || fail "m$n has exited"
      sleep 0.1
    done
  done
}

# Status 28 is a timeout. Six in a row would fail the liveness probe; a single one fails this test.
probe() {
  while sleep 1; do
    for n in $all; do
      curl -s -m 5 "$(client "$n")/version" >/dev/null || [ $? != 28 ] ||
        echo "m$n" >>"$work/unresponsive"
    done
  done
}

step() { # NAME COMMAND...
  local began=$SECONDS
  "${@:2}" || fail "$1"
  [ ! -e "$work/unresponsive" ] ||
    fail "$(sort -u "$work/unresponsive" | xargs) did not respond for 5 s during: $1"
  echo "$1: $((SECONDS - began)) s"
}

# The number of keys, and a sample of their values.
content() { # MEMBER
  ctl --endpoints "$(client "$1")" get fill/ --prefix --count-only -w fields | grep Count
  for part in 0 1 2 3 4 5 6 7 8 9; do
    ctl --endpoints "$(client "$1")" get "$(printf 'fill/%09d' $((keys * part / 10)))" \
      --from-key --limit 100
  done | cksum
}
unchanged() {
  for n in $all; do
    [ "$(content "$n")" = "$expected" ] || fail "the content of m$n has changed"
  done
}

fill() { # KEYS [PREFIX]
  "$tools/load" fill --endpoints "$(client 1)" --keys "$1" --prefix "${2:-fill/}" \
    --value-size 10000 --writers 4 >/dev/null
}
compact() {
  ctl --endpoints "$(client 1)" compact --physical \
    "$(ctl --endpoints "$(client 1)" get x -w fields | awk '/"Revision"/ { print $3 }')"
}
restart() { # SIGNAL
  for n in $all; do
    stop "$n" "$1"
    # The member misses more entries than the leader keeps in memory.
    if [ "$n" = 3 ]; then fill 10000 more/; fi
    start "$n"
    healthy
  done
}
restore_in_place() {
  "$binnacle" restore --from "$work/backups" --in-place --endpoints "$endpoints" \
    --no-safety-backup --yes binnacle
}
restore_new() {
  "$binnacle" restore --from "$work/backups" --data-dir "$work/m1" --member m1 \
    --initial-cluster "$cluster" && start 1 && healthy
}

for n in $all; do start "$n"; done
healthy
probe &
pids[probe]=$!
step fill fill "$keys"
step "overwrite a fifteenth" fill $((keys / 15))
expected=$(content 1)
step compaction compact && unchanged
step defragmentation ctl --endpoints "$endpoints" defrag && unchanged
step restart restart TERM && unchanged
step "restart after kill -9" restart KILL && unchanged
if [ "$members" = 1 ]; then
  # The member is deleted before the verification, so that the disk never holds three copies.
  step backup "$binnacle" backup run "$work/backups" --endpoints "$endpoints" --skip-verify
  stop 1 TERM && rm -r "$work/m1"
  step verification "$binnacle" backup verify "$work/backups"
  step restore restore_new && unchanged
else
  ! grep -q 'copied the database for a follower' "$work"/*.log ||
    fail "a restarted member needed a snapshot"
  ! grep -q 'with a faster disk' "$work"/*.log ||
    fail "leadership has moved between members on the same disk"
  step "backup with verification" "$binnacle" backup run "$work/backups" --endpoints "$endpoints"
  ctl --endpoints "$(client 1)" del fill/ --prefix >/dev/null
  step "restore in place" restore_in_place && healthy && unchanged
fi
for n in $all; do stop "$n" TERM; done
echo "1 passed, 0 failed"
