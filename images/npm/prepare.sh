#!/bin/sh
# What `npm ci` in a clone has left to do, and `npm install` of a git URL, which makes a clone as well. package.json calls it under the
# name `postprepare`: npm runs `prepare` twice there, and npm 11 asks the user to review a script of that name.
# `npm run prepare` gets here by an empty one.
set -e
cd "$(dirname "$0")/../.."
# npm 10 leaves this link out where several packages, each for another platform, want to have it.
ln -sf ../../node/bin/node node_modules/.bin/node
# With --omit=dev there is nothing to build with.
[ -e node_modules/.bin/esbuild ] || exit 0
node/bin/node infra/build.ts
node/bin/node images/npm/build.ts
