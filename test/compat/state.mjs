// Writes and reads a cluster for data.sh, using the released client in OLD_DIR.
//   state.mjs fill URLS           writes keys, history, deletions, a compaction, leases, users
//                                 and roles
//   state.mjs dump URLS           prints all of that in a form that can be compared
//   state.mjs load URLS FILE MS   writes every MS milliseconds until SIGTERM; FILE lists
//                                 acknowledged keys
//   state.mjs verify URLS FILE    checks that every key in FILE exists
//   state.mjs lead URLS NAME      transfers leadership to that member
// PKI is a directory with ca.crt, client.crt and client.key. LOGIN is name:password.
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const library = createRequire(`${process.env.OLD_DIR}/package.json`).resolve(
  '@binnacle/node/client',
);
const { Client, op } = await import(library);
const [command, urls, ...rest] = process.argv.slice(2);
const endpoints = urls.split(',');
const { PKI: pki, LOGIN } = process.env;
const [user, password] = LOGIN?.split(':') ?? [];
const client = new Client({
  endpoints,
  timeoutMs: 30_000,
  ...(pki && {
    tls: { caFile: `${pki}/ca.crt`, certFile: `${pki}/client.crt`, keyFile: `${pki}/client.key` },
  }),
  ...(LOGIN && { user, password }),
});
const sha = (...parts) =>
  parts
    .reduce((hash, part) => hash.update(part), createHash('sha256'))
    .digest('hex')
    .slice(0, 16);
const hex = (bytes) => Buffer.from(bytes).toString('hex').slice(0, 80);
const shown = ({ key, value, createRevision, modRevision, version, lease }) =>
  `${hex(key)} ${sha(key)} ${sha(value)} ${value.length} bytes, ` +
  `created ${createRevision}, changed ${modRevision}, version ${version}, lease ${lease}`;

async function fill() {
  const SIZES = [0, 1, 30, 300, 3_000, 12_000];
  const value = (i, round) => Buffer.alloc(SIZES[i % SIZES.length], `${i}.${round} `);
  for (let round = 0; round < 4; round++) {
    for (let from = 0; from < 3_000; from += 100) {
      // later rounds change every 2nd, 3rd, 4th
      const ids = Array.from({ length: 100 }, (_, i) => from + i).filter(
        (i) => i % (round + 1) === 0,
      );
      await client
        .txn()
        .thenDo(...ids.map((i) => op.put(`k/${String(i).padStart(5, '0')}`, value(i, round))))
        .commit();
    }
    for (let i = round; i < 3_000; i += 97) await client.delete(`k/${String(i).padStart(5, '0')}`);
    if (round === 1) await client.compact((await client.range('k')).revision, { physical: true });
  }
  await client.put('large', Buffer.alloc(1_400_000, 'large '));
  // This key and value are not valid UTF-8.
  await client.put(Buffer.from([0, 255, 254, 10, 0]), Buffer.from([0, 1, 2, 255]));
  await client.put('long'.repeat(1_000), 'a long key');
  await client.delete('k/0100', { prefix: true });
  await client.put('k/01005', 'again');
  for (let i = 0; i < 20; i++) {
    const { id } = await client.leases.grant(1_000_000 + i, { id: BigInt(7_000 + i) });
    for (let j = 0; j < i; j++) await client.put(`leased/${i}/${j}`, `${i}`, { lease: id });
  }
  const { auth } = client;
  for (const [name, secret] of [['root', 'secret'], ['alice', 'wonder'], ['certificate']])
    await auth.addUser(name, secret);
  for (const role of ['root', 'jobs', 'empty']) await auth.addRole(role);
  await auth.grantPermission('jobs', 'readwrite', 'jobs/', { prefix: true });
  await auth.grantPermission('jobs', 'read', 'k/00001');
  await auth.grantPermission('jobs', 'write', 'z', { fromKey: true });
  await auth.grantRole('root', 'root');
  await auth.grantRole('alice', 'jobs');
  await auth.enable();
}

async function eventsFrom(startRevision, revision) {
  const events = [];
  // Progress notifications end the loop when no events remain.
  const asking = setInterval(() => client.requestProgress(), 1_000);
  const signal = AbortSignal.timeout(180_000);
  for await (const response of client.watch('', {
    prefix: true,
    startRevision,
    prevKv: true,
    signal,
  })) {
    for (const { type, kv, prevKv } of response.events)
      events.push(type, shown(kv), prevKv ? shown(prevKv) : '-');
    if (response.revision >= revision) break;
  }
  clearInterval(asking);
  return `${events.length / 3} events from ${startRevision}, ${sha(...events)}`;
}

async function dump() {
  const lines = [];
  const say = (line) => lines.push(line);
  const all = await client.range('', { prefix: true });
  const { revision } = all;
  say(`revision ${revision}`);
  let compacted = 0;
  for (const endpoint of endpoints) {
    // A follower may lag behind.
    for (
      let i = 0;
      i < 50 && (await client.maintenance.status(endpoint)).header.revision < revision;
      i++
    )
      await sleep(100);
    const { hash, compactRevision } = await client.maintenance.hashKv(endpoint, { revision });
    say(`hash of ${endpoint}: ${hash}, compacted ${compactRevision}`);
    compacted = Math.max(compacted, compactRevision);
  }
  for (const kv of all.kvs) say(`key ${shown(kv)}`);
  for (const at of [compacted, Math.floor((compacted + revision) / 2)].filter((at) => at > 0)) {
    const { kvs, count } = await client.range('', { prefix: true, revision: at });
    say(`history: ${count} keys at ${at}, ${sha(...kvs.map(shown))}`);
  }
  // A restored backup has no history.
  if (compacted < revision)
    say(`history: ${await eventsFrom(Math.max(1, compacted + 1), revision)}`);
  for (const id of (await client.leases.list()).sort()) {
    const { ttl, grantedTtl, keys } = await client.leases.timeToLive(id, { keys: true });
    const left = ttl > grantedTtl - 3_600 ? '' : `, but ${ttl} left`;
    const digest = sha(...keys.map(hex).sort());
    say(`lease ${id}: ${grantedTtl} s${left}, ${keys.length} keys ${digest}`);
  }
  for (const { id, name, peerUrls, clientUrls, isLearner } of (await client.cluster.list()).members)
    say(`member ${id} ${name} ${peerUrls} ${clientUrls}${isLearner ? ' learner' : ''}`);
  const { auth } = client;
  say(`auth ${JSON.stringify(await auth.status())}`);
  for (const name of await auth.users()) say(`user ${name}: ${await auth.rolesOf(name)}`);
  for (const role of await auth.roles()) {
    const permissions = (await auth.permissionsOf(role)).map(
      ({ access, key, rangeEnd }) => `${access} ${hex(key)}-${hex(rangeEnd)}`,
    );
    say(`role ${role}: ${permissions}`);
  }
  for (const { memberId, alarm } of await client.maintenance.alarms())
    say(`alarm ${memberId} ${alarm}`);
  fs.writeSync(1, `${lines.join('\n')}\n`);
}

async function load(file, pause) {
  const pauseMs = Number(pause);
  const acknowledged = fs.openSync(file, 'a');
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  const problems = [];
  const lease = await client.leases.hold(30);
  lease.once('lost', (error) => problems.push(error.message));
  const seen = new Set();
  const watch = client.watch(
    'load/',
    { prefix: true },
    {
      events: ({ events }) => events.forEach(({ kv }) => seen.add(kv.keyText())),
      end: (error) => error && problems.push(`the watch ended: ${error}`),
    },
  );
  await watch.created;
  const written = [];
  let next = 0;
  let failures = 0;
  const write = async () => {
    while (!stop.signal.aborted) {
      const key = `load/${String(next++).padStart(7, '0')}`;
      try {
        await client.put(key, `${key} `.repeat(20), { timeoutMs: 5_000 });
        fs.writeSync(acknowledged, `${key}\n`);
        written.push(key);
      } catch (error) {
        if (failures++ === 0) console.log(`first failure, which is allowed: ${error}`);
        await sleep(20);
      }
      if (pauseMs > 0) await sleep(pauseMs);
    }
  };
  await Promise.all(Array.from({ length: pauseMs > 0 ? 1 : 16 }, write));
  for (let i = 0; i < 100 && written.some((key) => !seen.has(key)); i++) await sleep(100);
  const missed = written.filter((key) => !seen.has(key));
  if (missed.length > 0)
    problems.push(
      `the watch missed ${missed.length} of ${written.length} writes, ${missed[0]} first`,
    );
  lease.release();
  console.log(`${written.length} acknowledged, ${failures} failed`);
  for (const problem of problems) console.log(problem);
  process.exitCode = problems.length > 0 ? 1 : 0;
}

async function verify(file) {
  const keys = fs.readFileSync(file, 'utf8').split('\n').filter(Boolean);
  const { kvs } = await client.range('load/', { prefix: true });
  const there = new Map(kvs.map((kv) => [kv.keyText(), kv.text()]));
  const lost = keys.filter((key) => there.get(key) !== `${key} `.repeat(20));
  const first = lost.length > 0 ? `, ${lost[0]} first` : '';
  console.log(`${lost.length} of ${keys.length} acknowledged writes are lost${first}`);
  process.exitCode = lost.length > 0 || keys.length === 0 ? 1 : 0;
}

async function lead(name) {
  const { members } = await client.cluster.list();
  const { id } = members.find((member) => member.name === name);
  const { leader } = await client.maintenance.status(endpoints[0]);
  if (leader !== id) await client.maintenance.moveLeader(id);
}

await { fill, dump, load, verify, lead }[command](...rest);
client.close();
process.exit();
