// Rotations under real applications, which read some or all of their files only at startup.
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '../../../node/src/foundation/client/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Driver, HEALED, SIGNAL_KEY, installDrivers } from '../../clients/drivers.ts';
import { ASPECTS, PLACES, type Place } from '../../clients/outcomes.ts';
import { Patroni } from '../../clients/patroni.ts';
import { install } from '../../conformance/client-libraries.ts';
import { ApiServer } from '../../support/api-server.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { rotateCa } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const LIBRARIES = ['python-etcd3', 'jetcd'];

/** The applications run on this machine, which cannot resolve the Service's name. */
async function endpointOf(db: Store): Promise<string> {
  await db.change({ tls: { extraSans: [db.members.address] } });
  return `https://${db.members.address}:2379`;
}

scenario('rotate twice under kube-apiserver', { all: ['helm'] }, async (db) => {
  await db.install({ tls: { oldCaIdleMinutes: 0 } });
  db.bystanders.delete(db.oldClient);
  db.oldClient[Symbol.dispose]();
  await using server = await ApiServer.start(join(db.namespace.directory, 'api'), [
    `--etcd-servers=${await endpointOf(db)}`,
    `--etcd-cafile=${db.secret.directory}/ca.crt`,
    `--etcd-certfile=${db.secret.directory}/tls.crt`,
    `--etcd-keyfile=${db.secret.directory}/tls.key`,
  ]);
  const finished = new AbortController();
  const write = async () => {
    const path = '/api/v1/namespaces/default/configmaps';
    const body = { metadata: { generateName: 'a' } };
    for (; !finished.signal.aborted; await sleep(200))
      await server.send({ method: 'POST', path, body });
  };
  const operate = async () => {
    await rotateCa(db);
    await rotateCa(db);
    assert.doesNotMatch(await db.namespace.run('events'), /ClientsDisconnected/);
    await db.change({ podAnnotations: { restart: 'now' } });
  };
  await Promise.all([write(), operate().finally(() => finished.abort())]);
});

scenario('rotate under libraries that never reload', { all: ['helm'] }, async (db) => {
  const names = [...LIBRARIES, 'patroni'];
  const permissions = [SIGNAL_KEY, 'python', 'jetcd', '/service/'].map((prefix) => ({
    prefix,
    access: 'readwrite' as const,
  }));
  await db.install({
    members: 1,
    tls: { rotateInBackground: false },
    clients: Object.fromEntries(names.map((name) => [name, { permissions }])),
  });
  using store = db.members.connect();
  const subjects = await startSubjects(db, store);
  for (const one of subjects) db.defer(() => one.stop());
  for (const one of subjects)
    await until(one.name, () => store.put(SIGNAL_KEY, 'first').then(() => one.isReady()));

  await rotateCa(db);
  const status = await db.report('status');
  for (const name of names) assert.match(status, new RegExp(`client "${name}" at .* old CA`));
  for (const one of subjects) await one.onHealed();
  await store.put(SIGNAL_KEY, HEALED);
  for (const one of subjects)
    for (const place of PLACES)
      for (const aspect of ASPECTS) {
        await until(`${one.name} ${aspect}`, () => one.hasRecovered(place, aspect));
        for (const line of await one.reports(place, aspect)) assert.match(line, /^ok/);
      }

  db.bystanders.delete(db.oldClient);
  await db.change({ tls: { oldCaIdleMinutes: 0 } });
  for (const name of names) await db.namespace.untilEvent('ClientsDisconnected', `"${name}"`);
});

async function startSubjects(db: Store, store: Client): Promise<(Driver | Patroni)[]> {
  const { directory } = db.namespace;
  const commands = await installDrivers();
  const url = await endpointOf(db);
  const endpoints = Object.fromEntries(PLACES.map((place) => [place, [url]])) as Record<
    Place,
    string[]
  >;
  const drivers = LIBRARIES.map(async (name) => {
    const command = [
      'env',
      `TLS_DIR=${(await db.mount(`binnacle-${name}`)).directory}`,
      ...commands[name]!,
    ];
    return new Driver(name, command, endpoints, join(directory, `${name}.log`));
  });
  // Patroni reads its files for each connection, so it gets a copy that is never updated.
  const secret = await db.mount('binnacle-patroni');
  const files = join(directory, 'copy');
  cpSync(secret.directory, files, { recursive: true });
  const patroni = new Patroni('patroni', directory, store);
  await patroni.start(await install('gateway'), endpoints, {
    protocol: 'https',
    username: secret.entry('username'),
    password: secret.entry('password'),
    cacert: `${files}/ca.crt`,
    cert: `${files}/tls.crt`,
    key: `${files}/tls.key`,
  });
  return [...(await Promise.all(drivers)), patroni];
}
