// The user's own certificates: renewals that are right and wrong, and what the cluster does with
// them.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { until } from '../../e2e/commands.ts';
import type { Store } from '../../e2e/store/store.ts';
import type { Reader } from '../reader.ts';
import type { OnKubernetes } from './site.ts';

const provided = { serverSecret: 'own-server', peerSecret: 'own-peer', clientSecret: 'own-client' };

/** Renews all three certificates with the page's commands. */
async function renew(reader: Reader, peerNames: readonly string[]): Promise<void> {
  const file = reader.path('openssl.cnf');
  const names = peerNames.map((name) => `DNS:${name}`).join(', ');
  const text = readFileSync(file, 'utf8');
  writeFileSync(file, text.replace(/(\[peer\][^[]*subjectAltName = ).*/, `$1${names}`));
  await reader.follow('create-the-certificates/2');
  await reader.follow('create-the-certificates/3');
}

const certificateIn = ({ namespace }: Store, secret: string): Promise<string> =>
  namespace.field(`secret/${secret}`, '.data.tls\\.crt');

const untilDeployed = (db: Store, role: string): Promise<void> =>
  until(`the new ${role} certificate`, async () =>
    assert.equal(
      await certificateIn(db, `binnacle-${role}-tls`),
      await certificateIn(db, `own-${role}`),
    ),
  );

const untilReported = (db: Store, command: 'status' | 'doctor', text: RegExp): Promise<void> =>
  until(`${command} to report ${text}`, async () => assert.match(await db.report(command), text));

async function renewBadly(reader: Reader, db: Store): Promise<void> {
  const working = await certificateIn(db, 'binnacle-peer-tls');
  await renew(reader, ['store.example.com']);
  await untilReported(
    db,
    'status',
    /own-peer has a certificate without the names binnacle-0\..*not deployed/,
  );
  await untilDeployed(db, 'server');
  assert.equal(await certificateIn(db, 'binnacle-peer-tls'), working);
}

/** Deploys a flawed certificate without the reconciler's checks. */
async function loseQuorum(reader: Reader, db: Store): Promise<void> {
  const { namespace } = db;
  await renew(reader, ['store.example.com']);
  const data = await namespace.field('secret/own-peer', '.data');
  await namespace.run('patch', 'secret/binnacle-peer-tls', `--patch={"data":${data}}`);
  await untilReported(db, 'status', /own-peer has a certificate without.*before any pod restarts/);
  await namespace.run('delete', 'pod', 'binnacle-0', 'binnacle-1', 'binnacle-2');
  await untilReported(
    db,
    'doctor',
    /CRITICAL +a peer certificate is rejected.*valid for store\.example\.com, not binnacle-/,
  );
}

export const providedCertificates: OnKubernetes = {
  title: 'provide certificates, renew them badly and well, and scale',
  blocks: {
    'certificate-issuers': [
      'create-the-certificates',
      'create-the-certificates/2',
      'create-the-certificates/3',
    ],
  },
  async run(reader, db) {
    const { namespace } = db;
    const pods = `binnacle-headless.${namespace.namespace}.svc.cluster.local`;
    const threePods = [0, 1, 2].map((ordinal) => `binnacle-${ordinal}.${pods}`);
    reader.values['.db.svc'] = `.${namespace.namespace}.svc`;
    await namespace.requireLabel(false);
    for (const block of ['', '/2', '/3']) await reader.follow(`create-the-certificates${block}`);
    await db.install({ tls: { issuer: 'provided', provided } });
    assert.doesNotMatch(await db.report('status'), /certificates:/);

    await db.step('a bad renewal', { keepsPods: true }, () => renewBadly(reader, db));
    for (const pod of ['binnacle-0', 'binnacle-1', 'binnacle-2'])
      await db.step(`restart ${pod}`, { disruption: 'failures' }, () =>
        namespace.run('delete', 'pod', pod),
      );
    await db.step('a good renewal', { keepsPods: true }, async () => {
      await renew(reader, threePods);
      await untilDeployed(db, 'peer');
      await db.untilApplied();
    });

    const scaleBeyondNames = async () => {
      const deployed = db.installer.deploy();
      deployed.catch(() => undefined); // awaited below
      await namespace.untilEvent('InvalidCertificate', `lacks the name binnacle-3.${pods}`);
      await untilReported(
        db,
        'doctor',
        /own-peer has a certificate without the names binnacle-3\./,
      );
      assert.equal((await db.members.list()).members.length, 3);
      await renew(reader, [`*.${pods}`]);
      await deployed;
    };
    await db.change({ members: 5 }, { by: scaleBeyondNames });
    await db.change({ members: 3 });

    await db.step('recover without a quorum', { disruption: 'outage' }, async () => {
      await loseQuorum(reader, db);
      await renew(reader, [`*.${pods}`]);
      await db.untilApplied();
    });
  },
};
