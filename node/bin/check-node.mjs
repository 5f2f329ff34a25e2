// Fails if this Node.js lacks something that Binnacle uses: distributions leave out parts, and
// node:ffi is experimental. Otherwise it prints the binary's path, so that no shim of a version
// manager stands between a member and its signals.
import assert from 'node:assert/strict';
import { dlopen } from 'node:ffi';
import process from 'node:process';
import { DatabaseSync } from 'node:sqlite';
import { zstdCompressSync } from 'node:zlib';

const { functions } = dlopen(null, { flock: { arguments: ['i32', 'i32'], return: 'i32' } });
assert.equal(functions.flock(-1, 0), -1);
new DatabaseSync(':memory:').close();
zstdCompressSync('');
assert.ok(process.features.typescript && 'Temporal' in globalThis && 'Intl' in globalThis);
process.stdout.write(process.execPath);
