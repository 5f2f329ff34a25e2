// Real applications, which read some or all of their files only at startup.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '../../../node/src/client/index.ts';
import { eventually, sleep } from '../../../node/src/platform/testing/waiting.ts';
import { Driver, HEALED, SIGNAL_KEY, installDrivers } from '../../clients/drivers.ts';
import { ASPECTS, PLACES, type Place } from '../../clients/outcomes.ts';
import { Patroni, noPatroni } from '../../clients/patroni.ts';
import { install } from '../../conformance/client-libraries.ts';
import { MountedDirectory } from '../../integration/tls/mounted-directory.ts';
import { ApiServer } from '../../support/api-server.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import type { ControlPlane } from './control-plane.ts';
import { ORDINALS, entriesOf, hostOf, sideIn } from './pods.ts';
import { Release } from './release.ts';
import type { Step } from './scenarios.ts';

const ENDPOINTS = ORDINALS.map((ordinal) => `https://${hostOf(ordinal)}:2379`);
const WAIT_MS = 300_000;

/** Delivers a Secret as the kubelet does. */
async function mount({ plane, directory }: Release, secret: string, isUpdated = true) {
  const mounted = new MountedDirectory(join(directory, secret));
  let shown = '';
  const update = async () => {
    const client = await sideIn(plane.api, secret);
    if (JSON.stringify(client) !== shown) mounted.update({ client });
    shown = JSON.stringify(client);
  };
  await update();
  if (isUpdated) setInterval(() => void update().catch(() => undefined), 2000).unref();
  return join(mounted.path, 'client');
}

export async function kubeApiServer(plane: ControlPlane, step: Step): Promise<void> {
  const release = await Release.install(plane, repositoryDirectory, { tls: {} });
  const files = await mount(release, 'binnacle-client-tls');
  await using server = await ApiServer.start(join(release.directory, 'api'), [
    `--etcd-servers=${ENDPOINTS.join()}`,
    `--etcd-cafile=${files}/ca.crt`,
    `--etcd-certfile=${files}/tls.crt`,
    `--etcd-keyfile=${files}/tls.key`,
  ]);
  const underLoad = (work: () => Promise<unknown>) => async () => {
    const [failures, finished] = [new Array<string>(), new AbortController()];
    const path = '/api/v1/namespaces/default/configmaps';
    const body = { metadata: { generateName: 'written-' } };
    const write = async () => {
      let requests = 0;
      for (; !finished.signal.aborted; requests++, await sleep(100))
        await server
          .send({ method: 'POST', path, body })
          .catch((error) => failures.push(String(error)));
      return requests;
    };
    // Long enough for members to close the connections of a retired CA.
    const working = work().then(() => sleep(6000));
    const [requests] = await Promise.all([write(), working.finally(() => finished.abort())]);
    assert.deepEqual(failures, []);
    return requests;
  };
  const rotate = (tls: object) =>
    underLoad(async () => assert.doesNotMatch(await release.upgrade({ tls }), /disconnected/));
  await step(
    'a rotation with the default grace period',
    rotate({ caGeneration: 2, clientGraceSeconds: 90 }),
  );
  await step('a second rotation', rotate({ caGeneration: 3 }));
  await step(
    'a restart of every member',
    underLoad(() => release.upgradeTo(repositoryDirectory, { tls: {} })),
  );
  await release.uninstall();
}

export async function libraries(plane: ControlPlane, step: Step): Promise<void> {
  const names = ['python-etcd3', 'jetcd'];
  const permissions = [SIGNAL_KEY, 'python', 'jetcd'].map((prefix) => ({
    prefix,
    access: 'readwrite',
  }));
  const clients = {
    ...Object.fromEntries(names.map((name) => [name, { permissions }])),
    patroni: { permissions: [{ prefix: '/service/', access: 'readwrite' }] },
  };
  const values = (oldCaIdleMinutes: number) => ({
    tls: { caGeneration: 2, oldCaIdleMinutes },
    clients,
  });
  const release = await Release.install(plane, repositoryDirectory, { tls: {}, clients });
  const root = await mount(release, 'binnacle-client-tls');
  const tls = { caFile: `${root}/ca.crt`, certFile: `${root}/tls.crt`, keyFile: `${root}/tls.key` };
  using store = new Client({ endpoints: ENDPOINTS, tls });
  const subjects = await startSubjects(release, names, store);
  for (const one of subjects) {
    const isReady = () => store.put(SIGNAL_KEY, 'first').then(() => one.isReady());
    await eventually(one.name, isReady, WAIT_MS);
  }
  await step('the rotation waits, and names them', async () => {
    const log = await release.upgrade(values(60));
    for (const { name } of subjects) assert.match(log, new RegExp(`client "${name}" at .* old CA`));
  });
  await step('they keep working', async () => {
    for (const one of subjects) await one.onHealed();
    await store.put(SIGNAL_KEY, HEALED);
    for (const one of subjects)
      for (const [place, aspect] of PLACES.flatMap((at) =>
        ASPECTS.map((each) => [at, each] as const),
      )) {
        await eventually(`${one.name} ${aspect}`, () => one.hasRecovered(place, aspect), WAIT_MS);
        const failures = (await one.reports(place, aspect)).filter(
          (line) => !line.startsWith('ok'),
        );
        assert.deepEqual(failures, [], `${one.name} ${aspect}`);
      }
  });
  await step('turning the wait off disconnects them, by name', async () => {
    const log = await release.upgrade(values(0));
    for (const { name } of subjects) assert.match(log, new RegExp(`disconnected .*"${name}"`));
    assert.doesNotMatch(log, /disconnected .*"root"/);
  });
  await Promise.all(subjects.map((one) => one.stop()));
  await release.uninstall();
}

async function startSubjects(release: Release, names: readonly string[], store: Client) {
  const entries = PLACES.map((place, index) => [place, [ENDPOINTS[index % ENDPOINTS.length]]]);
  const endpoints = Object.fromEntries(entries) as Record<Place, string[]>; // every place is set
  const [commands, subjects] = [await installDrivers(), new Array<Driver | Patroni>()];
  for (const name of names) {
    const command = [
      'env',
      `TLS_DIR=${await mount(release, `binnacle-${name}`)}`,
      ...commands[name]!,
    ];
    subjects.push(new Driver(name, command, endpoints, join(release.directory, `${name}.log`)));
  }
  const reason = noPatroni();
  if (reason !== undefined) {
    console.log(`  skipped: Patroni: ${reason}`);
    return subjects;
  }
  // Patroni reads its files for each connection, so it gets a copy that is never updated.
  const files = await mount(release, 'binnacle-patroni', false);
  const { username, password } = await entriesOf(release.plane.api, 'binnacle-patroni');
  const patroni = new Patroni('patroni', release.directory, store);
  await patroni.start(await install('gateway'), endpoints, {
    protocol: 'https',
    username,
    password,
    cacert: `${files}/ca.crt`,
    cert: `${files}/tls.crt`,
    key: `${files}/tls.key`,
  });
  return [...subjects, patroni];
}
