// Provided certificates that the reconciler accepts without a remark connect, and those that it
// rejects do not. The manual's names and commands are checked against both.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import type { KitFile } from '../../../node/src/operations/cluster-config/index.ts';
import {
  neededPeerNames,
  neededServerNames,
  podHost,
  podHosts,
} from '../../../node/src/operations/kubernetes/index.ts';
import {
  extension,
  issue,
  type Wanted,
} from '../../../node/src/foundation/platform/testing/certificate-issuer.ts';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import type { Credentials } from '../../../node/src/foundation/platform/x509/trial.ts';
import { reviewCertificates } from '../../../node/src/operations/rotation/issuers/review.ts';
import { ROLES, byRole, type Role } from '../../../node/src/operations/rotation/names.ts';
import { observe } from '../../../node/src/operations/rotation/secrets/observe.ts';
import { ISSUER_SETTINGS, putLeaf } from '../../../node/src/operations/rotation/testing/issuers.ts';
import { testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { Planner } from '../../../node/src/operations/rotation/testing/planner.ts';
import { commandsOf } from '../../support/manual.ts';
import { repositoryDirectory } from '../../support/paths.ts';
import { failedConnections } from './provided-handshakes.ts';

type Files = Record<Role, Credentials>;

/** Installs the certificates, and returns what pods mount and what the reconciler objects to. */
async function install(kit: KitFile, files: Files, planner = new Planner()) {
  planner.nowMs = Date.now();
  for (const role of ROLES) {
    const { cert, key, ca } = files[role];
    putLeaf(planner.api, `my-${role}`, { certificate: cert, key }, ca);
  }
  await planner.untilDone(kit);
  const next = await planner.next(kit);
  if (next !== 'done') return { mounted: files, objections: [next] };
  const { observed } = await observe(planner.api, kit, planner.now);
  const { remarks } = await reviewCertificates(planner.api, kit, observed, planner.now);
  const mounted = byRole((role) => {
    const entry = (key: string) => planner.entry(`binnacle-${role}-tls`, key);
    return { cert: entry('tls.crt'), key: entry('tls.key'), ca: entry('ca.crt') };
  });
  return { mounted, objections: remarks.map(({ message }) => message) };
}

/** Name constraints that permit only the DNS names under a domain. */
function permitting(domain: string) {
  const der = (tag: string, hex: string) =>
    `${tag}${(hex.length / 2).toString(16).padStart(2, '0')}${hex}`;
  const subtree = der('30', der('82', Buffer.from(domain).toString('hex')));
  return extension.raw('2.5.29.30', true, der('30', der('a0', subtree)));
}

const CAS = {
  usual: {},
  'RSA 2048': { rsaBits: 2048 },
  'RSA 1024': { rsaBits: 1024 },
  'only servers': { extensions: [extension.ca(), extension.extendedUsage('server')] },
  'only clients': { extensions: [extension.ca(), extension.extendedUsage('client')] },
  'no further CA': { extensions: [extension.ca(0)] },
  'cannot sign': { extensions: [extension.ca(), extension.keyUsage('digitalSignature')] },
  'not a CA': { extensions: [extension.notCa()] },
  'only the cluster': { extensions: [extension.ca(), permitting('cluster.local')] },
  'only the company': { extensions: [extension.ca(), permitting('example.com')] },
  'not valid yet': { days: [1, 2] },
  expired: { days: [-2, -1] },
} satisfies Record<string, Wanted>;

const LEAVES = {
  usual: {},
  'RSA 2048': { rsaBits: 2048 },
  'RSA 1024': { rsaBits: 1024 },
  'SHA-1': { hash: 'SHA-1' },
  'only encrypts': { extensions: [extension.keyUsage('keyEncipherment')] },
  'unknown critical extension': { extensions: [extension.raw('1.2.3.4', true, '0500')] },
  'too large': { extensions: [extension.raw('1.2.3.4', false, '00'.repeat(110_000))] },
} satisfies Record<string, Wanted>;

const POD_NAMES = {
  wildcard: (kit) => [podHost(kit, 0).replace(/^[^.]+/, '*')],
  each: (kit) => podHosts(kit, kit.members),
  'upper case': (kit) => podHosts(kit, kit.members).map((name) => name.toUpperCase()),
  three: (kit) => podHosts(kit, 3),
  'partial wildcard': (kit) => [podHost(kit, 0).replace('-0', '*')],
  'wildcard above': ({ namespace }) => [`*.${namespace}.svc.cluster.local`],
  short: (kit) => podHosts(kit, kit.members).map((name) => name.replace('.cluster.local', '')),
  none: () => ['store.example.com'],
} satisfies Record<string, (kit: KitFile) => string[]>;

/** Mostly the first choice, so that a set often has one flaw or none. */
const mostly = <const T>(usual: T, ...others: T[]) =>
  fc.oneof(
    { weight: 5, arbitrary: fc.constant(usual) },
    { weight: 1, arbitrary: fc.constantFrom(...others) },
  );
const mostlyFirstOf = <T extends object>(choices: T) =>
  mostly(...(Object.keys(choices) as [keyof T, ...(keyof T)[]])); // each has several keys

const shapes = fc.record({
  cas: fc.array(mostlyFirstOf(CAS), { minLength: 1, maxLength: 3 }),
  leaf: mostlyFirstOf(LEAVES),
  podNames: mostlyFirstOf(POD_NAMES),
  omittedService: mostly(-1, 0, 1, 2, 3),
  usages: mostly<('server' | 'client')[]>(['server', 'client'], [], ['server'], ['client']),
  subject: mostly(
    'CN=binnacle-peer',
    'CN=etcd',
    'CN=binnacle-peer, CN=etcd',
    'CN=etcd, CN=binnacle-peer',
  ),
  intermediatesIn: mostly('tls.crt', 'ca.crt', 'neither'),
});
type Shape = typeof shapes extends fc.Arbitrary<infer T> ? T : never;

const USUAL: Shape = {
  cas: ['usual'],
  leaf: 'usual',
  podNames: 'wildcard',
  omittedService: -1,
  usages: ['server', 'client'],
  subject: 'CN=binnacle-peer',
  intermediatesIn: 'tls.crt',
};

async function create(kit: KitFile, role: Role, shape: Shape): Promise<Credentials> {
  const cas = [];
  for (const [depth, kind] of shape.cas.entries()) {
    const name = `CN=${role} CA ${depth}`;
    const issuer: Wanted = depth > 0 ? { issuer: cas[0]! } : {};
    cas.unshift(await issue({ name, extensions: [extension.ca()], ...issuer, ...CAS[kind] }));
  }
  const services = [
    'localhost',
    'binnacle.c.svc',
    'binnacle.c.svc.cluster.local',
    ...kit.tls.extraSans,
  ];
  const names = [
    ...POD_NAMES[shape.podNames](kit),
    ...(role === 'server' ? services.filter((_, i) => i !== shape.omittedService) : []),
  ];
  const own: Wanted = LEAVES[shape.leaf];
  const extensions = [
    ...(own.extensions ?? []),
    ...(shape.usages.length > 0 ? [extension.extendedUsage(...shape.usages)] : []),
    extension.names(...names.map((name) => `dns:${name}`)),
  ];
  // A client's name selects a user and fails no handshake. Any name but root gets a notice.
  const name = role === 'client' ? 'CN=root' : shape.subject;
  const { cert, key } = await issue({ ...own, name, issuer: cas[0]!, extensions });
  const intermediates = cas
    .slice(0, -1)
    .map((ca) => ca.cert)
    .join('');
  const placed = (file: string) => (shape.intermediatesIn === file ? intermediates : '');
  return { cert: cert + placed('tls.crt'), key, ca: cas.at(-1)!.cert + placed('ca.crt') };
}

test('the reconciler objects to exactly the certificates with which a connection fails', async () => {
  const counts = { accepted: 0, rejected: 0 };
  const clusters = fc.record({ members: fc.integer({ min: 2, max: 9 }), pinIssuer: fc.boolean() });
  const property = fc.property(
    clusters,
    fc.constantFrom(...ROLES),
    shapes,
    async ({ members, pinIssuer }, odd, shape) => {
      const kit = testKit(
        { ...ISSUER_SETTINGS.provided, pinIssuer, extraSans: ['a.example.com'] },
        members,
      );
      const [server, peer, client] = await Promise.all(
        ROLES.map((role) => create(kit, role, role === odd ? shape : USUAL)),
      );
      // The client port and its clients trust each other's CAs.
      const ca = server!.ca + client!.ca;
      const { mounted, objections } = await install(kit, {
        server: { ...server!, ca },
        peer: peer!,
        client: { ...client!, ca },
      });
      const failures = await failedConnections(kit, mounted);
      counts[objections.length === 0 ? 'accepted' : 'rejected']++;
      if (objections.length === 0) expect(failures).toEqual([]);
      // With pinIssuer, the sources trust more than the deployed files would.
      else if (!pinIssuer) expect(failures, objections.join()).not.toEqual([]);
    },
  );
  await fc.assert(property, { numRuns: isFullRun ? 400 : 60 });
  expect(Math.min(counts.accepted, counts.rejected)).toBeGreaterThan(10);
}, 900_000);

test.each<Partial<Shape>>([{ cas: ['usual', 'only servers'] }, { leaf: 'RSA 1024' }])(
  'a renewal that fails the handshake is not deployed: %j',
  async (flaw) => {
    const kit = testKit(ISSUER_SETTINGS.provided);
    const [server, peer, client] = await Promise.all(ROLES.map((role) => create(kit, role, USUAL)));
    const planner = new Planner();
    await install(kit, { server: server!, peer: peer!, client: client! }, planner);
    const renewed = await create(kit, 'peer', { ...USUAL, ...flaw });
    const { mounted, objections } = await install(
      kit,
      { server: server!, peer: renewed, client: client! },
      planner,
    );
    expect(objections).toEqual([expect.stringMatching(/^Secret my-peer .*TLS.*not deployed/)]);
    expect(mounted.peer.cert).toBe(peer!.cert);
  },
);

test("the manual's table has the names that are verified", () => {
  const topology = { ...testKit({}, 2), namespace: 'db' };
  const needs = {
    Server: neededServerNames(topology, ['tls.extraSans']),
    Peer: neededPeerNames(topology),
  };
  const rows = Object.entries(needs).flatMap(([role, names]) =>
    names.map(
      ({ name, verifiedBy }) =>
        `| ${role} | \`${name.replace(/-\d\./, '-N.')}\` | ${verifiedBy} |\n`,
    ),
  );
  const page = readFileSync(join(repositoryDirectory, 'docs/tasks/certificate-issuers.md'), 'utf8');
  expect(page).toContain(`| --- |\n${[...new Set(rows)].join('')}\n`);
});

test("the manual's commands create a set that is accepted, and connects", async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'binnacle-openssl-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const blocks = ['', '/2'].map((suffix) =>
    commandsOf(`certificate-issuers#create-the-certificates${suffix}`),
  );
  execFileSync('bash', ['-ec', blocks.join('').replaceAll('.db.', '.c.')], { cwd, stdio: 'pipe' });
  const read = (name: string) => readFileSync(join(cwd, name), 'utf8');
  const files = byRole((role) => ({
    cert: read(`${role}.crt`),
    key: read(`${role}.key`),
    ca: read('ca.crt'),
  }));
  const kit = testKit(ISSUER_SETTINGS.provided, 9);
  const { mounted, objections } = await install(kit, files);
  expect([...objections, ...(await failedConnections(kit, mounted))]).toEqual([]);
});
