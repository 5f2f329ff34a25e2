// Makes the same changes under the real cert-manager and under the stand-in of the default tests,
// and compares what each does to its Secrets.
import assert from 'node:assert/strict';
import {
  CERTIFICATES,
  SECRETS,
  type Secret,
} from '../../../node/src/operations/kubernetes/index.ts';
import { createAuthority } from '../../../node/src/foundation/pki/index.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { base64, storedLeaf } from '../../../node/src/operations/rotation/entries.ts';
import {
  leafCertificate,
  readableCertificates,
} from '../../../node/src/operations/rotation/certificates.ts';
import {
  CertManager,
  type CertificateSpec,
} from '../../../node/src/operations/rotation/testing/cert-manager.ts';
import { MemoryApi } from '../../../node/src/operations/kubernetes/testing/memory-api.ts';
import type { Namespace } from '../cluster/namespace.ts';
import { scenario } from '../scenario.ts';
import { caIssuer, resource, startCertManager, untilIssued } from './cert-manager.ts';

interface World {
  /** Without a spec, deletes the Certificate. */
  declare(name: string, spec?: CertificateSpec): Promise<unknown>;
  /** Without data, deletes the Secret. */
  write(name: string, data?: Secret['data']): Promise<unknown>;
  read(name: string): Promise<Secret | undefined>;
  settle(): Promise<void>;
}

scenario('compare cert-manager and its stand-in', { all: ['helm'] }, async ({ namespace }) => {
  await startCertManager();
  const selfSigned = resource('Issuer', 'selfsigned', { selfSigned: {} });
  await namespace.apply(selfSigned, caIssuer('ca'), caIssuer('other'));
  assert.deepEqual(await historyOf(standIn()), await historyOf(real(namespace)));
});

async function historyOf(world: World): Promise<string[]> {
  const secretTemplate = { labels: { app: 'test' } };
  const ca = {
    secretName: 'ca',
    commonName: 'CA',
    isCA: true,
    duration: '2400h',
    secretTemplate,
    issuerRef: { name: 'selfsigned' },
  };
  const leaf = {
    secretName: 'leaf',
    commonName: 'a',
    duration: '240h',
    secretTemplate,
    issuerRef: { name: 'ca' },
  };
  const pair = await createAuthority('CN=Other', { lifetimeDays: 90, now: new Date() });
  const other = base64({ 'tls.crt': pair.certificate, 'tls.key': pair.key });
  const history: string[] = [];
  const describe = describer();
  const after = async (change: string, work: Promise<unknown>) => {
    await work;
    await world.settle();
    const secrets = await Promise.all(['ca', 'leaf', 'moved'].map((name) => world.read(name)));
    history.push(`${change}: ${secrets.map(describe).join(' | ')}`);
  };
  await world.write('other', other);
  await after(
    'a CA over another one',
    world.write('ca', other).then(() => world.declare('ca', ca)),
  );
  await after('a certificate', world.declare('leaf', leaf));
  const first = await world.read('leaf');
  await after('its Secret is deleted', world.write('leaf'));
  await after('an old copy is put back', world.write('leaf', first?.data));
  await after('the CA is renewed', world.declare('ca', { ...ca, duration: '4800h' }));
  await after('another name', world.declare('leaf', { ...leaf, commonName: 'b' }));
  await after("the CA's Secret is deleted", world.write('ca'));
  await after('its Secret is deleted again', world.write('leaf'));
  await after('another issuer', world.declare('leaf', { ...leaf, issuerRef: { name: 'other' } }));
  await after('another Secret', world.declare('leaf', { ...leaf, secretName: 'moved' }));
  await after('the Certificate is deleted', world.declare('leaf'));
  return history;
}

/** Numbers keys and certificates in the order in which they appear. */
function describer(): (secret: Secret | undefined) => string {
  const seen: string[] = [];
  const numberOf = (text: string) => seen.indexOf(text) + 1 || seen.push(text);
  return (secret) => {
    const leaf = storedLeaf(secret);
    const certificate = leafCertificate(leaf);
    if (leaf === undefined || certificate === undefined) return 'none';
    const key = certificate.publicKey.export({ type: 'spki', format: 'pem' }).toString();
    const cas = readableCertificates(leaf.bundle).map((ca) => numberOf(ca.fingerprint256));
    const label = secret?.metadata.labels?.['app'];
    return `${certificate.subject} #${numberOf(certificate.fingerprint256)}, key #${numberOf(key)}, ca.crt #${cas.join()}, ${leaf.issuedBy}, ${label}`;
  };
}

function standIn(): World {
  const api = new MemoryApi();
  const certManager = new CertManager(api);
  return {
    declare: (name, spec) =>
      Promise.resolve(
        spec ? api.put(CERTIFICATES, { metadata: { name }, spec }) : api.remove(CERTIFICATES, name),
      ),
    write: (name, data) => {
      const { metadata = { name } } = api.peek(SECRETS, name) ?? {};
      return Promise.resolve(
        data ? api.put(SECRETS, { metadata, data }) : api.remove(SECRETS, name),
      );
    },
    read: (name) => api.find(SECRETS, { namespace: '', name }),
    settle: () => certManager.issue(new Date()),
  };
}

function real(namespace: Namespace): World {
  return {
    declare: (name, spec) => {
      if (spec === undefined) return namespace.run('delete', 'certificate', name);
      const privateKey = { algorithm: 'ECDSA', rotationPolicy: spec.isCA ? 'Never' : 'Always' };
      return namespace.apply(resource('Certificate', name, { ...spec, privateKey }));
    },
    write: async (name, data) => {
      if (data === undefined) return namespace.run('delete', 'secret', name, '--wait=false');
      await namespace.try(['create', 'secret', 'generic', name]);
      return namespace.run('patch', 'secret', name, `-p=${JSON.stringify({ data })}`);
    },
    read: (name) => namespace.get('secret', name),
    // Nothing shows that the controllers have seen a change of a Secret.
    settle: () => sleep(3000).then(() => untilIssued(namespace)),
  };
}
