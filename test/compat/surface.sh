#!/usr/bin/env bash
# Checks that programs, scripts and configurations written for a release still work. See README.md.
#
#   surface.sh [names] [program] [http] [commands]
. "$(dirname "$0")/lib.sh"

# run VERSION FILE...: runs a script on that version's Node.
run() {
  local node=$1/node/bin/node
  [ -x "$node" ] || node=$1/node_modules/.bin/node
  "$node" --disable-warning=ExperimentalWarning "${@:2}"
}

names() {
  echo "== names in TypeScript, and keys of the configuration"
  for side in old MAIN; do
    released_node "$here/api.mjs" "$old" "${!side}" > "api.$side" 2> log ||
      bad "the exports of $side cannot be read: $(grep -m1 Error log)"
    run "${!side}" "$here/config-keys.mjs" "${!side}" > "keys.$side" 2> log ||
      bad "the keys of $side cannot be read: $(grep -m1 Error log)"
  done
  local count changed unused
  count=$(cut -f1 api.old | sort -u | wc -l)
  check "all $count exported names, members and fields of client and components still exist" \
    gone api.old api.MAIN
  changed=$(comm -13 <(sort api.MAIN) <(sort api.old) | cut -f1 | sort -u |
    comm -12 - <(cut -f1 api.MAIN | sort -u))
  [ -z "$changed" ] || {
    note "declarations changed; review them: $(wc -l <<< "$changed")"
    head -n 20 <<< "$changed" | sed 's/^/        /'
  }
  check "all $(wc -l < keys.old) keys, defaults and choices of the configuration still exist" \
    gone keys.old keys.MAIN
  unused=$(sed -n 's/^client: \([A-Za-z]*\)$/\1/p' api.old |
    while read -r name; do grep -qw "$name" "$here/client.ts" || echo "$name"; done)
  [ -z "$unused" ] ||
    note "checked by name and type alone, since client.ts does not use them:" $unused
  scripts() {
    node -p 'Object.keys(require(process.argv[1]).scripts)
      .filter((s) => /^(start|stop|status|image|build:infra)$/.test(s))
      .sort().join("\n")' "$1/package.json"
  }
  entries() {
    node -p 'const p = require(process.argv[1]);
      [...Object.keys(p.exports ?? {}), ...Object.keys(p.bin ?? {})].sort().join("\n")' \
      "$1/package.json"
  }
  check "the package's entry points and programs still exist" \
    gone <(entries "$old") <(entries "$MAIN")
  check "the scripts of package.json still exist" gone <(scripts "$old") <(scripts "$MAIN")
}

serve() { # VERSION NAME: a fresh member, whose URL is in $url
  local port; port=$(ports 2); url=http://127.0.0.1:$port
  member "$1" "$2" "$port" "$2=http://127.0.0.1:$((port + 1))"
  healthy "$port" > "$2.start" || bad "$2 does not serve: $(cat "$2.start")"
}

program() {
  echo "== a program written against the released client"
  link_program() { # VERSION FOLDER: the program with the packages of that version
    mkdir -p "$2/node_modules/@binnacle"
    cp "$here/client.ts" "$here/components.ts" "$2"
    echo '{"type": "module"}' > "$2/package.json"
    ln -s "$1/node" "$2/node_modules/@binnacle/node"
    ln -s "$1/infra" "$2/node_modules/@binnacle/binnacle"
    ln -s "$1/node_modules/@pulumi" "$1/node_modules/@types" "$2/node_modules"
    cat > "$2/tsconfig.json" << 'JSON'
{
  "compilerOptions": {
    "target": "esnext",
    "module": "nodenext",
    "strict": true,
    "noUncheckedIndexedAccess": true,
    "noEmit": true,
    "exactOptionalPropertyTypes": true,
    "allowImportingTsExtensions": true,
    "skipLibCheck": true,
    "types": ["node"]
  },
  "files": ["client.ts", "components.ts"]
}
JSON
  }
  link_program "$old" with-old
  link_program "$MAIN" with-new
  check "it type-checks" "$MAIN/node_modules/.bin/tsc" -p with-new
  talk() { # VERSION FOLDER OUTPUT
    run "$1" "$2/client.ts" "$url" > "$3" 2>&1 || echo "exit code $?" >> "$3"
    stop "$pid"
  }
  serve "$old" server-old
  talk "$old" with-old output.old
  grep -q '^done' output.old || bad "it fails with the released version: $(tail -n 5 output.old)"
  serve "$MAIN" server-new
  talk "$MAIN" with-new output.new
  check "it prints the same $(wc -l < output.old) lines with the new client and server" \
    same output.old output.new
  serve "$MAIN" server-mixed
  talk "$old" with-old output.mixed
  check "it prints the same with the released client and the new server" \
    same output.old output.mixed
}

http() {
  echo "== plain HTTP"
  serve "$old" http-old
  local released=$url
  serve "$MAIN" http-new
  check "routes, their fields, and metrics still exist" \
    node "$here/http.mjs" "$old" "$released" "$url"
}

commands() {
  echo "== the command line"
  check "commands, flags and their defaults still exist" \
    released_node "$here/cli.mjs" "$old" "$MAIN"
}

run_parts 'names program http commands' "$@"
