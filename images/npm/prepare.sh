#!/bin/sh
# Finishes `npm ci` in a clone and `npm install` from a git URL. package.json runs this script as
# `postprepare`, because npm runs `prepare` twice for a git URL and npm 11 asks the user to review
# that script. `prepare` is empty, so `npm run prepare` also ends up here.
set -e
cd "$(dirname "$0")/../.."
# The npm scripts find Binnacle's own Node through this link. The lock file omits the `bin` of the
# Node.js packages, so that install scripts use the system's Node.js.
ln -sf ../../node/bin/node node_modules/.bin/node
# With --omit=dev, the build tools are not installed.
[ -e node_modules/.bin/esbuild ] || exit 0
images/npm/run.sh infra/build.ts
images/npm/run.sh images/npm/build.ts
