// Provided Secrets whose entries have other names than those of a kubernetes.io/tls Secret.
import { beforeEach, expect, test } from 'vitest';
import { parseKitFile } from '../../cluster-config/kit-reader.ts';
import { SECRETS } from '../../kubernetes/index.ts';
import {
  createAuthority,
  issueLeaf,
  readAuthority,
  type Pair,
} from '../../../foundation/pki/index.ts';
import { base64 } from '../entries.ts';
import { ROLES, wantedLeaves } from '../names.ts';
import { kitJson, testKit } from '../../cluster-config/testing/kit.ts';
import { Planner } from '../testing/planner.ts';

const KEYS = { certificate: 'cert.pem', key: 'key.pem', ca: 'ca.pem' };
const provided = {
  serverSecret: 'certs',
  peerSecret: 'certs',
  clientSecret: 'certs',
  serverKeys: KEYS,
  peerKeys: { ...KEYS, certificate: 'peer.pem', key: 'peer-key.pem' },
  clientKeys: KEYS,
};
const KIT = parseKitFile(kitJson(testKit({ issuer: 'provided', provided })), 'kit.json');

let planner: Planner;
let ca: Pair;

beforeEach(async () => {
  planner = new Planner();
  ca = await createAuthority('CN=Company', { lifetimeDays: 3650, now: planner.now });
});

/** The server's certificate is that of the client too, as in Bitnami's chart. */
async function provide(changes: Record<string, string> = {}): Promise<void> {
  const [authority, wanted] = [await readAuthority(ca), wantedLeaves(KIT)];
  const { subjectNames } = wanted.server;
  const shared = { ...wanted.peer, commonName: wanted.client.commonName, subjectNames };
  const server = await issueLeaf(authority, shared, planner.now);
  const peer = await issueLeaf(authority, wanted.peer, planner.now);
  const data = base64({
    'cert.pem': server.certificate,
    'key.pem': server.key,
    'peer.pem': peer.certificate,
    'peer-key.pem': peer.key,
    'ca.pem': ca.certificate,
    ...changes,
  });
  planner.api.put(SECRETS, { metadata: { namespace: 'c', name: 'certs' }, data });
}

function expectDeployed(): void {
  for (const role of ROLES) {
    const keys = provided[`${role}Keys`];
    const mounted = (key: string) => planner.entry(`binnacle-${role}-tls`, key);
    expect(mounted('tls.crt')).toBe(planner.entry('certs', keys.certificate));
    expect(mounted('tls.key')).toBe(planner.entry('certs', keys.key));
    expect(mounted('ca.crt')).toContain(ca.certificate.trim());
  }
}

test('one Secret serves every role, and its renewal is deployed', async () => {
  await provide();
  await planner.untilDone(KIT);
  expectDeployed();
  planner.bootstrap();
  await provide();
  await planner.untilDone(KIT);
  expectDeployed();
});

test.each([
  [{ 'peer.pem': '' }, 'Secret certs has no peer.pem'],
  [{ 'key.pem': 'x' }, 'Secret certs has no valid private key in key.pem'],
])('an error names the entry that is configured: %j', async (changes, message) => {
  await provide(changes);
  expect(await planner.next(KIT)).toContain(message);
});
