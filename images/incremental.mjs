// Skips a build step whose files have not changed. This file is JavaScript, because
// infra/launcher.mjs runs it without a build step.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

// npm rewrites the last one whenever it changes node_modules.
export const SOURCES = [
  'node/src',
  'images',
  'LICENSE',
  'NOTICE',
  'package.json',
  'package-lock.json',
  'node_modules/.package-lock.json',
];

const NOT_A_SOURCE = /^(\.|dist$|node_modules$|Pulumi\.)/;

/** Unlike the modification time, the change time cannot be restored by a tool that copies files. */
function describe(path) {
  const entry = statSync(path, { throwIfNoEntry: false });
  if (!entry?.isDirectory()) return `${path} ${entry?.size} ${entry?.ctimeMs}\n`;
  const names = readdirSync(path).filter((name) => !NOT_A_SOURCE.test(name));
  return names.map((name) => describe(join(path, name))).join('');
}

export function unlessCurrent({ sources, results, options, record }, build) {
  // Before the build, so that a change during the build causes another.
  const inputs = JSON.stringify([options, sources.map(describe)]);
  const state = () =>
    createHash('sha256').update(inputs).update(results.map(describe).join('')).digest('hex');
  const file = join(record, 'state');
  if (existsSync(file) && readFileSync(file, 'utf8') === state()) return;
  build();
  mkdirSync(record, { recursive: true });
  writeFileSync(join(record, '.gitignore'), '*\n');
  writeFileSync(file, state());
}
