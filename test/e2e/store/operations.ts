// Operations that several scenarios share, each with the check that it happened.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { imageNamed, imageTag } from '../cluster/images.ts';
import { cluster, hostAddress } from '../cluster/kind.ts';
import { Namespace } from '../cluster/namespace.ts';
import { archiveConfig, createBackupSecret, startS3 } from '../cluster/s3.ts';
import { until } from '../commands.ts';
import { Helm } from '../installers/helm.ts';
import type { Config } from '../installers/installer.ts';
import { Pulumi } from '../installers/pulumi.ts';
import { Store, type Effects } from './store.ts';

/** A restore continues this far after the backup's revision. */
export const REVISION_BUMP = 1_000_000_000;

export interface Backup {
  readonly name: string;
  readonly revision: number;
  readonly keys: number;
}

/** Every member and the client Secret must get new certificates, without a restart. */
export async function replaceCertificates(
  db: Store,
  tls: Config['tls'],
  effects?: Effects,
): Promise<void> {
  const all = async () => [
    ...(await db.members.certificates()),
    new X509Certificate(db.secret.entry('tls.crt')),
  ];
  const before = (await all()).map(({ serialNumber }) => serialNumber);
  const ca = new X509Certificate(db.secret.entry('ca.crt'));
  const by = async () => {
    const output = await (effects?.by?.() ?? db.installer.deploy());
    for (const certificate of await all()) {
      assert.ok(!before.includes(certificate.serialNumber), `${certificate.subject} is unchanged`);
      if (tls?.caGeneration !== undefined)
        assert.ok(!certificate.verify(ca.publicKey), 'the old CA has signed it');
    }
    return output;
  };
  await db.change({ tls }, { keepsPods: true, ...effects, by });
}

export const rotateCa = (db: Store, effects?: Effects): Promise<void> =>
  replaceCertificates(db, { caGeneration: (db.config.tls?.caGeneration ?? 1) + 1 }, effects);

/** The clients switch as soon as all members serve the new scheme. The old one must then end. */
export async function changeTlsMode(
  db: Store,
  mode: 'plain' | 'server' | 'mutual',
  deploy = (): Promise<unknown> => db.installer.deploy(),
): Promise<void> {
  const { members } = db;
  const served = async (hasTls: boolean) => {
    const reads = (await members.pods()).map(({ status }) =>
      members.call((client) => client.get('any'), {
        address: status.podIP,
        hasTls,
        timeoutMs: 2_000,
      }),
    );
    return (await Promise.allSettled(reads)).map(({ status }) => status === 'fulfilled');
  };
  const hasTls = mode !== 'plain';
  const switchClients = async () => {
    await until('the new scheme', async () => !(await served(hasTls)).includes(false));
    if (hasTls !== members.hasTls) await db.restartClients();
  };
  const by = () => Promise.all([deploy(), switchClients()]);
  await db.change({ tls: { mode } }, { keepsPods: true, by });
  assert.ok(!(await served(!hasTls)).includes(true), 'a member still serves the old scheme');
}

export async function backupStatus({ namespace }: Store, entry: 'status' | 'secondary') {
  const text = await namespace.field('configmap/binnacle-backup-status', `.data.${entry}\\.json`);
  return JSON.parse(text) as { lastError: string; lastVerified: Backup };
}

export async function backUp(
  db: Store,
  by = (): Promise<unknown> => db.plugin('backup'),
): Promise<Backup> {
  const before = await db.members.revision();
  await db.step('back up', { keepsPods: true }, by);
  const status = await backupStatus(db, 'status');
  const { lastError, lastVerified } = status;
  assert.equal(lastError, '');
  assert.ok(lastVerified.revision >= before && lastVerified.keys > 0, JSON.stringify(status));
  return lastVerified;
}

export function restore(
  db: Store,
  { name, revision }: Backup,
  by = () => db.plugin('restore', name, '--yes'),
): Promise<void> {
  return db.step('restore', { disruption: 'restart' }, async () => {
    assert.match(await by(), new RegExp(`Restored ${name}`));
    assert.ok((await db.members.revision()) >= revision + REVISION_BUMP);
    db.expectRestored({ from: revision, to: revision + REVISION_BUMP });
  });
}

/** Starts an S3 server, and returns the settings of an encrypted archive there. */
export async function archiveInS3(db: Store) {
  const s3 = await startS3(db.namespace.directory, await hostAddress());
  db.defer(() => s3.stop());
  await createBackupSecret(db.namespace, s3);
  return { s3, backup: archiveConfig(s3) };
}

/** Waits until the archive has every earlier write, and returns a time that restores them. */
export async function untilArchived(db: Store): Promise<string> {
  const nowMs = Date.now();
  const archivedMs = async () => (await archiveStatus(db))?.archivedMs ?? 0;
  await until('the archive', async () => (await archivedMs()) > nowMs);
  return new Date(await archivedMs()).toISOString();
}

export const archiveStatus = (db: Store) => db.members.call((client) => client.archive.status());

/** Without bystanders, because it starts with the keys of the first. */
export async function secondStore(db: Store): Promise<Store<Helm>> {
  const namespace = await Namespace.create('copy');
  const second = db.use(new Store(namespace, new Helm(namespace, 'helm')));
  second.bystanders.clear();
  return second;
}

/** Deploys with Helm, without waiting. */
export async function begin(db: Store<Helm>, change: Config): Promise<void> {
  await db.configure(change);
  await db.installer.upgrade();
}

/** Deploys the configured values. The tool must fail by itself, and the cause must be reported. */
export async function deployMistake(db: Store, cause: RegExp): Promise<void> {
  const { installer, namespace } = db;
  if (installer instanceof Pulumi) {
    await assert.rejects(installer.deploy(), cause);
    assert.doesNotMatch(await installer.run('stack', 'export'), /pending_operations/);
    return;
  }
  assert.ok(installer instanceof Helm, 'only Helm and Pulumi exit with a result');
  if (installer.program === 'helm4') {
    await assert.rejects(installer.deploy(), ({ message }: Error) => {
      assert.match(message, /binnacle-rollout-.* Failed, message: Progress deadline exceeded/);
      assert.doesNotMatch(message, /context deadline exceeded/);
      return true;
    });
  } else {
    // Helm 3 only waits until its timeout, so the manual has kubectl wait instead.
    await assert.rejects(installer.upgrade('--wait', '--timeout=10s'), /deadline exceeded/);
    const gates = ['deployment', '-l=app.kubernetes.io/component=rollout'];
    const status = namespace.asUser('kubectl', ['rollout', 'status', ...gates]);
    await assert.rejects(status, /exceeded its progress deadline/);
  }
  const describe = () => namespace.asUser('kubectl', ['describe', 'statefulset', 'binnacle']);
  await until('the Event', async () => assert.match(await describe(), cause));
  assert.match(await db.report('status'), cause);
}

/** Another name for the default StorageClass. */
export async function createClass(name: string, fields: object = {}): Promise<void> {
  await cluster.apply({
    ...(await cluster.get<object>('storageclass', 'standard')),
    metadata: { name },
    ...fields,
  });
}

/** Every member has a volume of the configured class and size, and no temporary one remains. */
export async function assertVolumes({ namespace, config }: Store): Promise<void> {
  const { members = 3, storage } = config;
  for (let ordinal = 0; ordinal < members; ordinal++)
    assert.partialDeepStrictEqual(await namespace.get('pvc', `data-binnacle-${ordinal}`), {
      spec: {
        storageClassName: storage?.class || 'standard',
        resources: { requests: { storage: storage?.size } },
      },
    });
  assert.equal(await namespace.get('pvc', 'data-binnacle-9'), undefined);
}

/** The command must fail, and must not change the members. */
export async function assertRejected(
  db: Store,
  command: () => Promise<unknown>,
  reason: RegExp,
): Promise<void> {
  const generations = () => db.namespace.field('statefulsets', '..metadata.generation');
  const before = await generations();
  await assert.rejects(command(), reason);
  assert.equal(await generations(), before);
}

/** What the quota and Pod Security require of a container. */
export const TENANT_CONTAINER = {
  resources: { requests: { cpu: '50m' }, limits: { memory: '256Mi' } },
  securityContext: {
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  },
};

/**
 * Runs `binnacle ctl` in a pod whose only settings come from a client's Secret, and returns its
 * output.
 */
export async function ctlInPod(
  namespace: Namespace,
  secretName: string,
  ...args: string[]
): Promise<string> {
  const name = `ctl-${Date.now()}`;
  const container = {
    name,
    image: imageNamed(await imageTag('current')),
    args: ['ctl', '--command-timeout=60s', ...args],
    envFrom: [{ secretRef: { name: secretName } }],
    volumeMounts: [{ name, mountPath: '/etc/binnacle', readOnly: true }],
    ...TENANT_CONTAINER,
  };
  const volumes = [{ name, secret: { secretName } }];
  await namespace.add('Pod', name, {
    spec: { restartPolicy: 'Never', containers: [container], volumes },
  });
  await until(name, async () =>
    /Succeeded|Failed/.test(await namespace.field(`pod/${name}`, '.status.phase')),
  );
  return namespace.run('logs', name);
}
