#!/usr/bin/env bash
# Checks that the working tree opens everything that the last release stored. See README.md.
#
#   data.sh [cluster] [single] [killed] [records] [archive] [integrity] [clients] [static_pods]
#           [rolling] [objects]
. "$(dirname "$0")/lib.sh"
export OLD_DIR=$old

state() { released_node "$here/state.mjs" "$@"; }

# Starts a writer, and sets $load to its process ID. It does not use `state`, because a function in
# the background would not forward signals.
load() {
  "$old/node_modules/.bin/node" --disable-warning=ExperimentalWarning "$here/state.mjs" load "$@" &
  load=$!
}

# Switches the current directory to a version, as `git pull` would, keeping cluster.yaml and
# .binnacle.
checkout() {
  find . -maxdepth 1 -type l -delete
  for file in "$1"/*; do [ "${file##*/}" = cluster.yaml ] || ln -s "$file" .; done
}

# Prints the path of each JSON field; with an argument, its value too.
fields() {
  node -e '
    const all = (v, at) => typeof v !== "object" || v === null
      ? [process.argv[1] ? `${at}=${v}` : at]
      : Object.entries(v).flatMap(([k, e]) => all(e, Array.isArray(v) ? at : `${at}.${k}`));
    const input = JSON.parse(require("fs").readFileSync(0, "utf8"));
    console.log([...new Set(all(input, ""))].sort().join("\n"))' "${1:-}"
}

cluster() {
  echo "== the cluster of npm start: three members, mutual TLS, users"
  mkdir site && cd site && sites+=("$PWD") && checkout "$old"
  local port; port=$(ports 30)
  released_node -e 'import(process.argv[1]).then((m) => process.stdout.write(m.CLUSTER_TEMPLATE))' \
    "$old/node/src/cluster-config/file.ts" |
    sed "s/clientPort: 2379/clientPort: $port/; s/peerPort: 2380/peerPort: $((port + 1))/" \
      > cluster.yaml
  local urls=https://127.0.0.1:$port
  urls+=,https://127.0.0.1:$((port + 10)),https://127.0.0.1:$((port + 20))
  export PKI=$PWD/.binnacle/pki
  npm start -- --detach > ../start.log 2>&1 ||
    fatal "the released version does not start: $(tail -n 5 ../start.log)"
  state fill "$urls" || fatal "the released version rejected the test data"
  head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' > ../key
  for flags in "" "--encryption-key-file ../key"; do # shellcheck disable=SC2086
    node_modules/.bin/binnacle backup run ../backups $flags > ../backup.log 2>&1 ||
      fatal "the released version cannot take a backup: $(tail -n 5 ../backup.log)"
  done
  node_modules/.bin/binnacle backup list ../backups -w json > ../list.old
  npm run --silent status -- --json > ../status.old
  state dump "$urls" > ../dump.old || fatal "cannot read the state of the released version"
  npm stop > /dev/null

  checkout "$MAIN"
  ignored() {
    git -C "$MAIN" check-ignore cluster.yaml && git -C "$MAIN" check-ignore .binnacle/state.json
  }
  check "git pull leaves cluster.yaml and .binnacle alone" ignored
  check "the new version starts in the same directory" npm start -- --detach
  state dump "$urls" > ../dump.new 2>&1
  local keys; keys=$(grep -c ^key ../dump.old)
  check "revision, hashes, $keys keys, history, leases, members, users, roles are the same" \
    same ../dump.old ../dump.new
  npm run --silent status -- --json > ../status.new
  check "status --json has the same fields" gone <(fields < ../status.old) <(fields < ../status.new)
  ctl() {
    "$CACHE/bin/etcdctl" --endpoints "$urls" \
      --cacert "$PKI/ca.crt" --cert "$PKI/client.crt" --key "$PKI/client.key" \
      --command-timeout 60s --dial-timeout 30s "$@" 2>&1
  }
  check "etcdctl writes with the old certificates" ctl put after upgrade
  check "the old passwords log in" ctl --user alice:wonder put jobs/1 mine
  forbidden() {
    local out
    out=$(ctl --user alice:wonder get large)
    [[ $out == *'permission denied'* ]] || { echo "$out"; false; }
  }
  check "the old roles still deny access" forbidden
  npm stop > /dev/null
  cd ..
  unset PKI

  echo "== its backups"
  local new=$MAIN/node_modules/.bin/binnacle
  "$new" backup list backups -w json > list.new
  check "backup list prints the same fields" \
    gone <(fields values < list.old) <(fields values < list.new)
  fields values < list.old | sed -n 's/^.*name=\(2[^/]*Z-.*\)/\1/p' | sort -u > names
  [ "$(wc -l < names)" = 2 ] || bad "expected two backups: $(cat list.old)"
  content() { grep -E '^(key|lease|user|role)' "$1"; }
  local name n=0
  for name in $(cat names); do
    check "backup verify $name" \
      "$new" backup verify backups --name "$name" --encryption-key-file key
    n=$((n + 1)) port=$(ports 2)
    local members=b$n=http://127.0.0.1:$((port + 1))
    check "it is restored into a new cluster" \
      "$new" restore --from backups --name "$name" --encryption-key-file key \
      --data-dir "b$n.etcd" --initial-cluster "$members"
    member "$MAIN" "b$n" "$port" "$members"
    check "the restored member becomes ready" healthy "$port"
    LOGIN=root:secret state dump "http://127.0.0.1:$port" > dump.restored 2>&1
    check "it has all keys, leases, users and roles" \
      same <(content dump.old) <(content dump.restored)
    stop "$pid"
  done
}

single() {
  echo "== a single member with etcd's flags"
  local port url members
  port=$(ports 2) url=http://127.0.0.1:$port members=one=http://127.0.0.1:$((port + 1))
  member "$old" one "$port" "$members"
  healthy "$port" || fatal "the released version does not serve"
  state fill "$url" && LOGIN=root:secret state dump "$url" > one.old ||
    fatal "the released version rejected the test data"
  stop "$pid"
  member "$MAIN" one "$port" "$members"
  check "the new version serves its data directory" healthy "$port"
  LOGIN=root:secret state dump "$url" > one.new 2>&1
  stop "$pid"
  check "revision, hash, $(grep -c ^key one.old) keys, history, leases, users, roles are the same" \
    same one.old one.new
}

killed() {
  echo "== a member that was killed during writes"
  local port url members killed load
  port=$(ports 2) url=http://127.0.0.1:$port members=killed=http://127.0.0.1:$((port + 1))
  # Almost nothing is committed to the database, so the log must be replayed.
  member "$old" killed "$port" "$members" --backend-batch-interval 1h --backend-batch-limit 10000000
  healthy "$port" || fatal "the released version does not serve"
  killed=$pid
  touch killed.acks
  load "$url" killed.acks 0 > killed.load 2>&1
  for _ in $(seq 120); do [ "$(wc -l < killed.acks)" -gt 3000 ] && break; sleep 0.5; done
  { kill -9 "$killed"; wait "$killed"; sleep 1; kill -9 "$load"; wait "$load"; } 2> /dev/null
  member "$MAIN" killed "$port" "$members"
  check "the new version replays its log" healthy "$port"
  check "it has all $(wc -l < killed.acks) acknowledged writes" state verify "$url" killed.acks
  stop "$pid"
}

records() {
  echo "== limits and the audit log"
  local port url members new=$MAIN/node_modules/.bin/binnacle was=$old/node_modules/.bin/binnacle
  port=$(ports 2) url=http://127.0.0.1:$port members=kept=http://127.0.0.1:$((port + 1))
  local audit=(--audit-log-path "$PWD/audit/audit.log" --audit-log-mode blocking); mkdir audit
  put() {
    "$CACHE/bin/etcdctl" --endpoints "$url" --command-timeout 30s put "$1" value > /dev/null 2>&1
  }
  member "$old" kept "$port" "$members" "${audit[@]}"
  healthy "$port" || fatal "the released version does not serve"
  {
    "$was" limits set prefix /jobs/ --keys 2 --endpoints "$url" &&
      "$was" limits set user batch --requests-per-second 500 --endpoints "$url"
  } > /dev/null &&
    put /jobs/1 && put /jobs/2 &&
    "$was" limits list -o json --endpoints "$url" > limits.old ||
    fatal "the released version cannot set limits"
  stop "$pid"
  "$was" audit print audit > audit.old
  check "the new version verifies the audit log" "$new" audit verify audit
  check "it prints its $(wc -l < audit.old) records" same audit.old <("$new" audit print audit)
  member "$MAIN" kept "$port" "$members" "${audit[@]}"
  check "it serves the data directory" healthy "$port"
  check "the limits are the same" gone \
    <(fields values < limits.old) \
    <("$new" limits list -o json --endpoints "$url" | fields values)
  refused() { put /other && ! put /jobs/3; }
  check "the limits are enforced" refused
  stop "$pid"
  check "the audit log continues without a gap" "$new" audit verify audit
}

archive() {
  echo "== a continuous archive"
  local port url members server archiver
  local new=$MAIN/node_modules/.bin/binnacle key=--encryption-key-file=archive.key
  port=$(ports 4) url=http://127.0.0.1:$port members=archived=http://127.0.0.1:$((port + 1))
  head -c 32 /dev/urandom | od -An -tx1 | tr -d ' \n' > archive.key
  ctl() {
    "$CACHE/bin/etcdctl" --endpoints "$url" --user root:secret \
      --command-timeout 60s --dial-timeout 30s "$@"
  }
  archiver() { # CHECKOUT TEXT [FLAG...]: starts one, and waits until it logs TEXT
    "$1/node_modules/.bin/binnacle" archive archive --endpoints "$url" --interval 100ms \
      --skip-verify "$key" "${@:3}" > archiver.log 2>&1 &
    archiver=$!
    for _ in $(seq 240); do grep -q "$2" archiver.log && return; sleep 0.5; done
    cat archiver.log
    return 1
  }
  restores() { # TITLE DUMP [FLAG...]
    local pid peers=copy=http://127.0.0.1:$((port + 3)); rm -rf copy.etcd
    check "$1 is restored" \
      "$new" restore --from archive "$key" --data-dir copy.etcd --initial-cluster "$peers" \
      --bump-revision 0 "${@:3}"
    member "$MAIN" copy $((port + 2)) "$peers"
    check "the restored member becomes ready" healthy $((port + 2))
    LOGIN=root:secret state dump "http://127.0.0.1:$((port + 2))" > copy.dump 2>&1
    stop "$pid"
    check "it has all keys, leases, users and roles" same \
      <(grep -E '^(key|lease|user|role)' "$2") \
      <(grep -E '^(key|lease|user|role)' copy.dump)
  }

  member "$old" archived "$port" "$members"
  healthy "$port" || fatal "the released version does not serve"
  server=$pid
  archiver "$old" 'saved base backup' || fatal "the released version does not archive"
  stop "$archiver"
  state fill "$url" && LOGIN=root:secret state dump "$url" > archived.old ||
    fatal "the released version rejected the test data"
  archiver "$old" 'continuing timeline' --user root:secret ||
    fatal "the released version does not continue its archive"
  stop "$archiver"
  stop "$server"
  local end
  end=$("$old/node_modules/.bin/binnacle" backup list archive --ranges -w json |
    fields values | sed -n 's/^\.to=//p' | tail -n 1)
  restores "its latest point" archived.old

  member "$MAIN" archived "$port" "$members"
  check "the new version serves the data directory" healthy "$port"
  server=$pid
  if archiver "$MAIN" 'continuing timeline' --user root:secret; then
    ok "the new archiver continues the timeline"
  else
    bad "the new archiver does not continue the timeline"
  fi
  ctl put after upgrade > /dev/null
  LOGIN=root:secret state dump "$url" > archived.new
  stop "$archiver"
  stop "$server"
  check "it needs no new base backup" test "$(find archive -name '*.snapshot*' | wc -l)" = 1
  check "backup verify replays all of it" "$new" backup verify archive --all "$key"
  restores "the continued archive" archived.new
  rm archive/timeline-*.json
  restores "the released version's last point, without the expired timeline object," \
    archived.old --time "$end"

  rm -r archive
  member "$MAIN" archived "$port" "$members"
  healthy "$port"
  server=$pid
  check "the new version takes a backup" \
    "$new" backup run archive --endpoints "$url" --user root:secret "$key"
  new=$old/node_modules/.bin/binnacle restores "by the released version, that backup" archived.new
  archiver "$MAIN" 'saved base backup' --user root:secret ||
    bad "the new archiver starts no archive"
  ctl put before rollback > /dev/null
  LOGIN=root:secret state dump "$url" > archived.new
  stop "$archiver"
  stop "$server"
  new=$old/node_modules/.bin/binnacle restores "by the released version, a new archive" archived.new
}

integrity() {
  echo "== page checksums and the history file"
  local port url members offset new=$MAIN/node_modules/.bin/binnacle
  port=$(ports 2) url=http://127.0.0.1:$port members=summed=http://127.0.0.1:$((port + 1))
  put() { "$CACHE/bin/etcdctl" --endpoints "$url" --command-timeout 30s put "$@"; }
  member "$old" summed "$port" "$members" --data-check
  healthy "$port" && put key intact-value > /dev/null || fatal "the released version does not serve"
  stop "$pid"
  [ -s summed.etcd/member/history ] || bad "the released version wrote no history file"
  check "the new version accepts its checksums" "$new" util check summed.etcd
  cp summed.etcd/member/snap/db flipped.db
  for offset in $(grep -abo intact-value flipped.db | cut -d: -f1); do
    printf I | dd of=flipped.db bs=1 seek="$offset" conv=notrunc 2> /dev/null
  done
  detects() {
    local out
    ! out=$("$new" util check flipped.db 2>&1) && [[ $out == *checksum* ]] ||
      { echo "$out"; false; }
  }
  check "they reveal a flipped bit" detects
  member "$MAIN" summed "$port" "$members" --data-check
  check "it serves the data directory" healthy "$port"
  check "it writes" put key later
  stop "$pid"
  member "$old" summed "$port" "$members" --data-check
  check "the released version serves it again" healthy "$port"
  stop "$pid"
  check "neither warns about the history" \
    test -z "$(grep -E '"(warn|error)".*"msg":"[^"]*history' summed.log)"
}

clients() {
  echo "== a declared client of npm start"
  mkdir declared && cd declared && sites+=("$PWD") && checkout "$old"
  local port; port=$(ports 2)
  {
    echo "members: 1"
    echo "local: { clientPort: $port, peerPort: $((port + 1)) }"
    cat "$here/values/clients.yaml"
  } > cluster.yaml
  npm start -- --detach > ../start.log 2>&1 && cp -rL .binnacle/clients/shop ../shop ||
    fatal "the released version does not start: $(tail -n 5 ../start.log)"
  shop() {
    "$CACHE/bin/etcdctl" --endpoints "https://127.0.0.1:$port" \
      --cacert ../shop/ca.crt --cert ../shop/tls.crt --key ../shop/tls.key \
      --command-timeout 60s --dial-timeout 30s put "$1" value 2>&1
  }
  rejected() { local out; ! out=$(shop "$1") && [[ $out == *$2* ]] || { echo "$out"; false; }; }
  shop /shop/1 > /dev/null || fatal "the released version rejects its client"
  npm stop > /dev/null
  checkout "$MAIN"
  check "the new version starts in the same directory" npm start -- --detach
  check "the client writes with its old certificate" shop /shop/2
  check "its permissions hold" rejected /other 'permission denied'
  check "its limits hold" rejected /shop/3 ResourceExhausted
  npm stop > /dev/null
  cd ..
}

static_pods() {
  echo "== static pod files"
  local side command
  echo 'backup: { enabled: true, continuous: true,' \
    'destination: { kind: directory, path: /mnt/backups } }' > node.yaml
  for side in old MAIN; do
    check "$side generates them" \
      "${!side}/node_modules/.bin/binnacle" static-pods node.yaml \
      --image example.com/etcd:3.7.0 --output "pods.$side"
  done
  check "the files have the same names" gone <(ls pods.old) <(ls pods.MAIN)
  # An upgrade can change only the image of an installed manifest.
  mapfile -t command < <(node -p '
    const pod = require(process.argv[1]).parse(fs.readFileSync(0, "utf8"));
    const [{ command = [], args = [] }] = pod.spec.containers;
    [...command, ...args].filter((word) => word.startsWith("--")).join("\n")
  ' "$old/node_modules/yaml" < pods.old/*.yaml)
  check "the new agent accepts the ${#command[@]} flags of the released manifest" \
    "$MAIN/node_modules/.bin/binnacle" backup-agent "${command[@]}" --help
}

rolling() {
  echo "== a rolling upgrade under load"
  local port urls='' members='' name i; port=$(ports 30); declare -A port_of pid_of
  for i in 0 1 2; do
    port_of[r$i]=$((port + 10 * i))
    urls+=,http://127.0.0.1:${port_of[r$i]}
    members+=,r$i=http://127.0.0.1:$((port + 10 * i + 1))
  done
  urls=${urls#,} members=${members#,}
  for name in r0 r1 r2; do
    member "$old" "$name" "${port_of[$name]}" "$members"
    pid_of[$name]=$pid
  done
  for name in r0 r1 r2; do
    healthy "${port_of[$name]}" || fatal "the released version does not serve"
  done

  # replace VERSION NAME: restarts the member and makes it the leader, so that each version leads
  # the other.
  replace() {
    stop "${pid_of[$2]}"
    member "$1" "$2" "${port_of[$2]}" "$members"
    pid_of[$2]=$pid
    healthy "${port_of[$2]}" && state lead "$urls" "$2" && sleep 2
  }
  # Succeeds if all members have the same hash.
  hashes() {
    local out
    out=$(state dump "$urls" | grep '^hash')
    [ "$(wc -l <<< "$out")" = 3 ] && [ "$(sed 's/.*: //' <<< "$out" | sort -u | wc -l)" = 1 ] ||
      { echo "$out"; false; }
  }
  # roll VERSION FILE: must not run through `check`, whose subshell would orphan the members.
  roll() {
    local load
    load "$urls" "$2" 10 > "$2.log" 2>&1
    sleep 2
    for name in r0 r1 r2; do
      replace "$1" "$name" > replace.log 2>&1 || { cat replace.log; stop "$load"; return 1; }
    done
    kill "$load" 2> /dev/null
    wait "$load" || { cat "$2.log"; return 1; }
    state verify "$urls" "$2" && hashes
  }

  if roll "$MAIN" up.acks > roll.log 2>&1; then
    ok "members are replaced one at a time: $(cat roll.log)"
  else
    bad "members cannot be replaced one at a time:"
    sed 's/^/        /' roll.log
  fi
  if roll "$old" down.acks > roll.log 2>&1; then
    ok "the upgrade can be rolled back: $(cat roll.log)"
  else
    bad "the upgrade cannot be rolled back:"
    sed 's/^/        /' roll.log
  fi
  for name in r0 r1 r2; do stop "${pid_of[$name]}"; done
}

objects() {
  echo "== Kubernetes objects"
  local values name
  for values in "$here"/values/*.yaml; do # a file for each kind of installation
    name=$(basename "$values" .yaml)
    check "helm upgrade, values $name" node "$here/objects.mjs" helm "$old" "$MAIN" "$values"
    check "pulumi up, values $name" node "$here/objects.mjs" pulumi "$old" "$MAIN" "$values"
  done
}

run_parts 'cluster single killed records archive integrity clients static_pods rolling objects' "$@"
