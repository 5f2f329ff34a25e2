// Takes over a running etcd and returns to it, while a client writes. No request may fail.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { until } from '../../e2e/commands.ts';
import { Bystander } from '../../e2e/store/bystander.ts';
import type { Store } from '../../e2e/store/store.ts';
import { PASSWORD } from '../../support/manual.ts';
import { Running } from '../../support/shell.ts';
import type { Reader } from '../reader.ts';
import { loadEtcd } from './migration.ts';
import { useDefaults, type OnKubernetes } from './site.ts';

const FORWARD = 'take-over-a-running-release';
const BACK = 'return-to-etcd';
const CERTIFICATES = ['', '/2', '/3'].map((number) => `create-the-certificates${number}`);
const LIMIT_MS = 300_000;

async function createCertificates(reader: Reader, { namespace }: Store): Promise<void> {
  for (const anchor of CERTIFICATES) {
    const commands = reader.take(anchor).replaceAll('binnacle', 'my-etcd');
    await reader.type(commands.replaceAll('.db.svc', `.${namespace.namespace}.svc`));
  }
}

async function enableAuthentication(client: Client): Promise<void> {
  await client.auth.addUser('root', PASSWORD);
  await client.auth.addRole('root');
  await client.auth.grantRole('root', 'root');
  await client.auth.enable();
}

async function logIn(address: string): Promise<string> {
  const body = JSON.stringify({ name: 'root', password: PASSWORD });
  const response = await fetch(`http://${address}:2379/v3/auth/authenticate`, {
    method: 'POST',
    body,
  });
  return ((await response.json()) as { token: string }).token;
}

async function assertAcceptedByAll({ members }: Store, token: string): Promise<void> {
  for (const { status } of await members.pods()) {
    using client = new Client({ endpoints: [`http://${status.podIP}:2379`], token });
    await client.put('/with-a-token-of-etcd', '');
  }
}

/** Runs the plugin's block, and the Helm block as soon as the plugin asks for it. */
async function followBoth(reader: Reader, db: Store, plugin: string, helm: string) {
  const field = (object: string, path: string) =>
    db.namespace.field(object, path, '--ignore-not-found');
  const isRelabeled = async (): Promise<void> => {
    assert.equal(await field('statefulset/my-etcd', '.metadata.name'), '');
    const wanted = helm.startsWith(BACK) ? 'etcd' : 'binnacle';
    const labels = await field('pod/my-etcd-0', '.metadata.labels');
    assert.ok(labels.includes(`name":"${wanted}"`) && !labels.includes('takeover'), labels);
    if (wanted === 'etcd') assert.equal(await field('rolebinding/my-etcd', '.metadata.name'), '');
  };
  const runHelm = until('the labels', isRelabeled, LIMIT_MS).then(() => reader.follow(helm));
  const [output] = await Promise.all([reader.follow(plugin), runHelm]);
  return output;
}

/** Kills the plugin once its output has this text. */
async function interruptAt(reader: Reader, commands: string, text: string): Promise<void> {
  const options = { cwd: reader.directory, env: reader.env };
  await using running = new Running(`exec >&2\n${commands} --yes`, options);
  await until(text, () => assert.ok(running.log.includes(text), running.log), LIMIT_MS);
}

export const takeover = (hasTls: boolean): OnKubernetes => ({
  title: `take over a running etcd ${hasTls ? 'with TLS' : 'in plain mode'}, and return to it`,
  blocks: {
    'migrate-from-bitnami': [FORWARD, `${FORWARD}/2`, `${FORWARD}/3`, BACK, `${BACK}/2`],
    ...(hasTls && { 'certificate-issuers': CERTIFICATES }),
  },
  release: 'my-etcd',
  async run(reader, db) {
    const { namespace, members } = db;
    reader.values['CHART'] = 'helm/binnacle';
    await useDefaults(db);
    await loadEtcd(reader);
    if (hasTls) await createCertificates(reader, db);
    const chart = join(import.meta.dirname, 'etcd-chart');
    await reader.type(
      `helm install my-etcd '${chart}' --set auth.client.secureTransport=${hasTls} --wait`,
    );
    const secret = hasTls ? await db.mount('own-client') : db.secret;
    members.address = await namespace.field('service/my-etcd', '.spec.clusterIP');
    members.hasTls = hasTls;
    await until('the Service', () => members.call((client) => client.put('/a', ''), { secret }));
    await members.call(enableAuthentication, { secret });
    members.password = PASSWORD;
    using writer = new Bystander('go/', secret);
    await writer.start(members.address, hasTls, PASSWORD);
    const verify = async (): Promise<void> => {
      await members.call((client) => writer.verify(client, false), { secret });
      assert.deepEqual(writer.failures, []);
    };
    // The JSON gateway does not accept client certificates that name a user.
    const token = hasTls ? undefined : await logIn(members.address);

    if (hasTls) {
      await assert.rejects(reader.follow(FORWARD), /As the client certificate, Secret own-server/);
      reader.values['takeover my-etcd'] = 'takeover my-etcd --client-secret own-client';
    }
    assert.match(await reader.follow(FORWARD), /3 healthy members of etcd 3\.6/);
    if (!hasTls) await interruptAt(reader, reader.take(`${FORWARD}/2`), 'Deleted StatefulSet');
    if (!hasTls) await interruptAt(reader, reader.take(`${FORWARD}/2`), 'Changed the labels');
    if (!hasTls) {
      await reader.follow(`${FORWARD}/3`);
      await interruptAt(reader, reader.take(`${FORWARD}/2`), 'Replacing the follower');
      await until('the status', async () =>
        assert.match(await db.report('status'), /3 of 3 healthy, but my-etcd-\d still runs etcd/),
      );
    }
    const output = hasTls
      ? await followBoth(reader, db, `${FORWARD}/2`, `${FORWARD}/3`)
      : await reader.follow(`${FORWARD}/2`);
    assert.match(output, /All members of my-etcd run Binnacle/);
    await until('the status', async () =>
      assert.match(await db.report('status'), /config +applied/),
    );
    await verify();
    if (token !== undefined) await assertAcceptedByAll(db, token);

    const back = await followBoth(reader, db, BACK, `${BACK}/2`);
    assert.match(back, /All members of my-etcd run etcd again/);
    await verify();
    console.log(`${writer.ledger.writes.length} writes, none failed`);
  },
});

export const takeoverWithOutage: OnKubernetes = {
  title: 'take over a single member, finalize, downgrade, and return to etcd',
  blocks: {
    'migrate-from-bitnami': [`${FORWARD}/2`, `${FORWARD}/3`, BACK, `${BACK}/2`, `${BACK}/3`],
  },
  release: 'my-etcd',
  async run(reader, db) {
    const { namespace, members } = db;
    reader.values['CHART'] = 'helm/binnacle';
    await useDefaults(db);
    await loadEtcd(reader);
    const chart = join(import.meta.dirname, 'etcd-chart');
    await reader.type(`helm install my-etcd '${chart}' --set replicaCount=1 --wait`);
    members.address = await namespace.field('service/my-etcd', '.spec.clusterIP');
    members.hasTls = false;
    const put = (key: string) =>
      until('the Service', () => members.call((client) => client.put(key, '')));
    await put('/from-etcd');
    await members.call(enableAuthentication);
    members.password = PASSWORD;

    assert.match(await followBoth(reader, db, `${FORWARD}/2`, `${FORWARD}/3`), /THIS IS AN OUTAGE/);
    await put('/from-binnacle');
    await db.exec('migrate', 'finalize');
    await assert.rejects(reader.follow(BACK), /The cluster version is 3\.7/);
    const [enable = '', status = '', ...rest] = reader.take(`${BACK}/3`).split('\n');
    await reader.type(enable);
    await until('storage version 3.6', async () =>
      assert.match(await reader.type(status), /3\.7\.\d+ . +3\.6\.0/),
    );
    await reader.type(rest.join('\n'));
    await followBoth(reader, db, BACK, `${BACK}/2`);
    await put('/from-etcd-again');
    assert.equal(await members.call((client) => client.count('/from-', { prefix: true })), 3);
  },
};
