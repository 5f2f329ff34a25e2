// Writes the data of a fixture, and describes a member's data as lines that can be compared.
import { createHash } from 'node:crypto';
import { op, type Client, type KeyValue } from '../../../node/src/foundation/client/index.ts';
import { ROOT } from './fixture.ts';

/** A restore notices leases that have expired since the backup, so these last 31 years. */
const TTL_SECONDS = 1_000_000_000;
/** Encrypted data does not compress, so the values are small. */
const SIZES = [0, 1, 10, 30, 100, 200];

/** Keys, history, deletions, a compaction, leases, users and roles. */
export async function fill(client: Client): Promise<void> {
  for (let round = 0; round < 4; round++) {
    const ids = Array.from({ length: 24 }, (_, i) => i).filter((i) => i % (round + 1) === 0);
    const puts = ids.map((i) => op.put(`k/${i}`, Buffer.alloc(SIZES[i % 6]!, `${i}.${round} `)));
    await client
      .txn()
      .thenDo(...puts)
      .commit();
    const { revision } = (await client.delete(`k/${round + 6}`)).header;
    if (round === 1) await client.compact(revision, { physical: true });
  }
  // This key and value are not valid UTF-8.
  await client.put(Uint8Array.of(0, 255, 254, 10, 0), Uint8Array.of(0, 1, 2, 255));
  await client.put('long'.repeat(100), 'intact-value');
  await client.put('overflow', Buffer.alloc(5_000, 'more than a page '));
  await client.delete('k/1', { prefix: true });
  await client.put('k/15', 'again');
  for (let i = 0; i < 3; i++) {
    const { id } = await client.leases.grant(TTL_SECONDS + i, { id: BigInt(7_000 + i) });
    for (let j = 0; j < i; j++) await client.put(`leased/${i}/${j}`, `${i}`, { lease: id });
  }
  const { auth } = client;
  await auth.addUser(ROOT.user, ROOT.password);
  await auth.addUser('alice', 'wonder');
  await auth.addUser('certificate');
  for (const role of ['root', 'jobs', 'empty']) await auth.addRole(role);
  await auth.grantPermission('jobs', 'readwrite', 'jobs/', { prefix: true });
  await auth.grantPermission('jobs', 'read', 'k/2');
  await auth.grantPermission('jobs', 'write', 'z', { fromKey: true });
  await auth.grantRole('root', 'root');
  await auth.grantRole('alice', 'jobs');
  await auth.enable();
}

const digest = (data: string | Uint8Array): string =>
  createHash('sha256').update(data).digest('hex').slice(0, 12);
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const shown = ({ key, value, createRevision, modRevision, version, lease }: KeyValue): string =>
  `${hex(key).slice(0, 40)} ${digest(Buffer.concat([key, value]))} ${value.length} bytes, ` +
  `created ${createRevision}, changed ${modRevision}, version ${version}, lease ${lease}`;

/** The lines of a dump that a restore keeps. It drops the history and the members. */
export const restorable = (lines: readonly string[]): string[] =>
  lines.filter((line) => /^(key|lease|user|role|auth) /.test(line));

async function history(client: Client, endpoint: string, revision: number): Promise<string[]> {
  const { hash, compactRevision } = await client.maintenance.hashKv(endpoint, { revision });
  const lines = [`revision ${revision}, compacted ${compactRevision}, hash ${hash}`];
  // A member that never compacted holds only the large values for a checkpoint.
  if (compactRevision <= 0) return lines;
  for (let at = compactRevision; at < revision; at++) {
    const { kvs } = await client.range('', { prefix: true, revision: at });
    lines.push(`history at ${at}: ${kvs.length} keys, ${digest(kvs.map(shown).join())}`);
  }
  return lines;
}

export async function dump(client: Client, endpoint: string): Promise<string[]> {
  const { kvs, revision } = await client.range('', { prefix: true });
  const lines = kvs.map((kv) => `key ${shown(kv)}`);
  lines.push(...(await history(client, endpoint, revision)));
  for (const id of (await client.leases.list()).sort()) {
    const { grantedTtl, keys } = await client.leases.timeToLive(id, { keys: true });
    lines.push(`lease ${id}: ${grantedTtl} s, keys ${keys.map(hex).sort()}`);
  }
  for (const { id, name, peerUrls } of (await client.cluster.list()).members)
    lines.push(`member ${id} ${name} ${peerUrls}`);
  const { auth } = client;
  lines.push(`auth ${(await auth.status()).enabled}`);
  for (const name of await auth.users()) lines.push(`user ${name}: ${await auth.rolesOf(name)}`);
  for (const role of await auth.roles()) {
    const permissions = (await auth.permissionsOf(role)).map(
      ({ access, key, rangeEnd }) => `${access} ${hex(key)}-${hex(rangeEnd)}`,
    );
    lines.push(`role ${role}: ${permissions}`);
  }
  return lines;
}
