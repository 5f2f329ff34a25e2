// An edit of each key in the schema is applied, rejected or reported as having no effect.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parseDocument } from 'yaml';
import { z } from 'zod';
import { kitClientsOf } from '../../operations/cluster-config/clients.ts';
import { clusterShape, type ClusterConfig } from '../../operations/cluster-config/index.ts';
import { localEffectOf } from '../../operations/cluster-config/local-keys.ts';
import { valueAt } from '../../operations/cluster-config/no-effect.ts';
import { ownLocation } from './backup-location.ts';
import { ConfigWatch, parseLocalConfig } from './config-watch.ts';
import { settingFlags } from './member-flags.ts';
import { Notices } from './notices.ts';
import { Paths } from './paths.ts';
import { newState } from './state.ts';

const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-keys-'));
const paths = new Paths(directory);
afterAll(() => fs.rmSync(directory, { recursive: true }));

const VALUES = [
  ...[true, false, 2, 5, 400, 30_001, 'other', '/other', '3Gi', '2s', '2d', '::1', 'Other'],
  ...['1 1 * * *', 'https://example.com', `sha256:${'a'.repeat(64)}`, 'other/', '10.0.0.0/8'],
  ...[
    ['other'],
    ['--max-txn-ops=9'],
    ['10.0.0.0/8'],
    ['IPv4'],
    ['a'.repeat(16)],
    [2],
    { a: '1' },
    [{ key: 'a' }],
    [{}],
  ],
  ...[[{ level: 'none' }], [{ name: 'a', value: 'b' }], [{ name: 'a' }]],
];

function keysOf(schema: z.core.JSONSchema._JSONSchema, path: string[]): [string, unknown[]][] {
  if (typeof schema === 'boolean') return [];
  if (path.join() === 'clients') return keysOf(schema.additionalProperties!, [...path, 'shop']);
  if (schema.properties === undefined) return [[path.join('.'), schema.enum ?? VALUES]];
  return Object.entries(schema.properties).flatMap(([key, each]) => keysOf(each, [...path, key]));
}

/** What the supervisor and the backup commands act on. */
const effectsOf = (config: ClusterConfig) => [
  settingFlags(paths, config, 'm1'),
  ownLocation(paths, config),
  kitClientsOf(config).map((one) => [
    one.permissions,
    one.limits,
    one.credentialGeneration,
    one.secret.keys,
  ]),
  [config.members, config.backup.continuous, config.backup.retention, config.backup.verify],
  config.backup.compression,
  [config.backup.allowShorterRetention, config.backup.allowUnencrypted, config.backup.retiredKeys],
  [config.tls.caGeneration, config.tls.certificateGeneration],
  [config.tls.extraSans, config.tls.certificateLifetimeDays],
];

const BASE = 'members: 3\nclients: {shop: {permissions: [{prefix: /a/, access: write}]}}';
const before = parseLocalConfig(BASE);

it.each(keysOf(z.toJSONSchema(clusterShape, { io: 'input' }), []))('%s', (key, values) => {
  const edit = values
    .filter((value) => value !== valueAt(before, key))
    .map((value) => {
      const document = parseDocument(BASE);
      document.setIn(key.split('.'), value);
      return document;
    })
    .find((each) => clusterShape.safeParse(each.toJS()).success);
  expect(edit, 'add a valid value to VALUES').toBeDefined();
  const watch = new ConfigWatch(paths, BASE, before, new Notices());
  fs.writeFileSync(paths.configFile, String(edit));
  const state = newState(before, 'token');
  const after = watch.poll(state) ?? watch.poll(state);
  const isApplied =
    JSON.stringify(effectsOf(after ?? before)) !== JSON.stringify(effectsOf(before));
  const isRejected = watch.rejection.includes(`: ${key.split('.')[0]}`);
  const isReported = watch.notes.some((note) =>
    key.startsWith(/instead of (\S+)/.exec(note)?.[1] ?? note.split(':')[0]!),
  );
  expect([isApplied, isRejected, isReported].filter(Boolean)).toHaveLength(1);
  expect(isApplied && localEffectOf(key)).toBeDefined();
});
