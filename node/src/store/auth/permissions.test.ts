// Compares results for inverted ranges with those that testdata/generate.go recorded from etcd.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EMPTY_BYTES, bytesFromLatin1 as bytes } from '../../foundation/base/index.ts';
import { Permission } from '../../foundation/wire/gen/auth.ts';
import { PermittedKeys } from './permissions.ts';

interface Recorded {
  readonly intervals: readonly [string, string][];
  readonly queries: readonly [string, string][];
  readonly responses: readonly string[];
}

const path = new URL('testdata/etcd-interval-tree.jsonl', import.meta.url);

test('the same ranges are permitted as in etcd', () => {
  for (const line of readFileSync(path, 'utf8').trim().split('\n')) {
    // As generate.go writes it.
    const { intervals, queries, responses } = JSON.parse(line) as Recorded;
    const granted = intervals.map(([begin, end]) =>
      Permission.create({ key: bytes(begin), rangeEnd: bytes(end || '\0') }),
    );
    const keys = new PermittedKeys(granted, 'read');
    const mine = queries.map(([begin, end]) => {
      const contains = keys.include(bytes(begin), bytes(end || '\0')) ? 'contains' : '';
      return keys.include(bytes(begin), EMPTY_BYTES) ? `${contains} begin` : contains;
    });
    expect(mine, JSON.stringify(intervals)).toEqual(responses);
  }
});
