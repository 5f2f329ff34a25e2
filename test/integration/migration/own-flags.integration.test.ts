// A new flag that is missing from OWN_FLAGS would be dropped with --config-file.
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { FLAG_SPECS } from '../../../node/src/store/server-flags/flag-specs.ts';
import { OWN_FLAGS } from '../../../node/src/store/server-flags/own-flags.ts';
import { ETCD, NOT_BUILT } from './mixed-cluster.ts';

test("Binnacle's own flags are exactly those that etcd rejects", ({ skip }) => {
  skip(ETCD['3.7'] === undefined, NOT_BUILT);
  const rejected = FLAG_SPECS.filter(({ name, fallback }) => {
    const { stderr } = spawnSync(ETCD['3.7']!, [`--${name}=${fallback}`, '--version']);
    return stderr.includes(`not defined: -${name}`);
  });
  expect(new Set(rejected.map(({ name }) => name))).toEqual(OWN_FLAGS);
});
