#!/bin/sh
# run.sh FILE: runs a build script. Installing from git builds the package, and that must also work
# where Binnacle's own Node is missing or does not start (no libatomic, --omit=optional). There, the
# script runs on the Node that runs npm.
cd "$(dirname "$0")/../.." || exit
node/bin/node --version >/dev/null 2>&1 && exec node/bin/node "$@"
exec "${npm_node_execpath:-node}" "$@"
