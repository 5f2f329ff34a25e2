import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { unlessCurrent } from './incremental.mjs';

type At = (name: string) => string;

test.each<[string, number, (at: At, options: object) => unknown]>([
  ['nothing', 1, () => undefined],
  ['a settings file', 1, (at) => fs.writeFileSync(at('src/Pulumi.kind.yaml'), '')],
  ['an edited source', 2, (at) => fs.appendFileSync(at('src/a'), 'more')],
  ['a new source', 2, (at) => fs.writeFileSync(at('src/b'), '')],
  ['a deleted source', 2, (at) => fs.rmSync(at('src/a'))],
  ['an edited result', 2, (at) => fs.appendFileSync(at('out'), 'more')],
  ['a deleted result', 2, (at) => fs.rmSync(at('out'))],
  ['another option', 2, (_, options) => Object.assign(options, { platform: 'arm64' })],
])('after %s, the step has run %i times', (_, runs, change) => {
  using directory = fs.mkdtempDisposableSync(join(tmpdir(), 'binnacle-incremental-'));
  const at: At = (name) => join(directory.path, name);
  fs.mkdirSync(at('src'));
  fs.writeFileSync(at('src/a'), 'a');
  const step = { sources: [at('src')], results: [at('out')], options: {}, record: at('record') };
  const build = vi.fn(() => fs.writeFileSync(at('out'), 'built'));
  unlessCurrent(step, build);
  change(at, step.options);
  unlessCurrent(step, build);
  unlessCurrent(step, build);
  expect(build).toHaveBeenCalledTimes(runs);
});
