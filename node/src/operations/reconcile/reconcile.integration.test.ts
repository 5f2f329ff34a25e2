// Runs the Job against a fake API server, and checks that it stays within its declared permissions.
import { X509Certificate } from 'node:crypto';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { KitFile } from '../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  KubernetesApi,
  PERSISTENT_VOLUME_CLAIMS,
  RecordStore,
  SECRETS,
  type Secret,
} from '../kubernetes/index.ts';
import { FakeApi } from '../kubernetes/testing/fake-api.ts';
import { reconcile } from './reconcile.ts';
import { allows, rbacRulesOf } from './testing/rbac.ts';
import { CertificateTask } from './certificate-task.ts';
import { runTask } from './testing/run-task.ts';
import { kitJson, START_MS, testKit } from '../cluster-config/testing/kit.ts';
import { SimulatedCluster } from './testing/simulated-cluster.ts';
import { growVolumes } from './volumes/grow.ts';

let server: FakeApi;
let api: KubernetesApi;
let lines: string[];

beforeEach(async () => {
  server = new FakeApi();
  api = KubernetesApi.fromOptions({ server: await server.start() });
  lines = [];
});
afterEach(async () => {
  api.close();
  await server.stop();
});

/** Collects what is printed about the certificates, and the result. */
function print(line: string) {
  if (/^(certificates|next|done)/.test(line)) lines.push(line.replace('certificates: ', ''));
}
const VALID = expect.stringMatching(/^mutual TLS, valid until 2/);

function run(kit: KitFile, dryRun: boolean = false): Promise<void> {
  return reconcile(api, kit, { gateTimeoutMs: 1000, clientGraceMs: 0, dryRun, print });
}

const reasons = (): unknown[] =>
  server
    .all('events', 'c')
    .map((event) => event['reason'])
    .sort();

it('installs before there are members, and reports what it did', async () => {
  server.put('/apis/apps/v1/namespaces/c/statefulsets', {
    metadata: { namespace: 'c', name: 'binnacle' },
  });
  // With a short timeout, the missing members would cause an Event on a slow machine.
  await reconcile(api, testKit(), { gateTimeoutMs: 300_000, clientGraceMs: 0, print });
  expect(lines).toEqual([
    'create the CA in Secret binnacle-ca',
    'issue Secret binnacle-server-tls (new)',
    'issue Secret binnacle-peer-tls (new)',
    'issue Secret binnacle-client-tls (new)',
    'set the policy in ConfigMap binnacle-tls: accept mutual, advertise https',
    'copy the CA to Secret binnacle-ca-copy, to sign its successor',
    VALID,
    'done',
  ]);
  expect(reasons()).toEqual([
    'CaCreated',
    ...['CertificateIssued', 'CertificateIssued', 'CertificateIssued'],
    'TlsModeChanged',
  ]);
  lines = [];
  await run(testKit());
  expect(lines).toEqual([VALID, 'done']);
});

it('protects new and existing objects from pruning', async () => {
  const pruning = 'argocd.argoproj.io/sync-options';
  const made = () => [...server.all('secrets', 'c'), ...server.all('configmaps', 'c')];
  const optionsOf = () => made().map(({ metadata }) => metadata.annotations?.[pruning]);
  await run(testKit());
  expect(optionsOf()).toEqual(made().map(() => 'Prune=false,Delete=false'));
  const [authority] = made().filter(({ metadata }) => metadata.name === 'binnacle-ca');
  server.put('/api/v1/namespaces/c/secrets', {
    ...authority,
    metadata: { name: 'binnacle-ca' },
  });
  await run(testKit({ caGeneration: 2 }));
  expect(optionsOf()).toEqual(made().map(() => 'Prune=false,Delete=false'));
});

it('follows the ConfigMap, not the older file that is mounted', async () => {
  const newest = kitJson(testKit({ mode: 'plain' }));
  server.put('/api/v1/namespaces/c/configmaps', {
    metadata: { namespace: 'c', name: 'binnacle-config' },
    data: { 'kit.json': newest },
  });
  await run(testKit());
  expect(lines[0]).toContain('accept plain');
});

it('shows the next step and does nothing', async () => {
  await run(testKit(), true);
  expect(lines).toEqual(['next: create the CA in Secret binnacle-ca']);
  expect(server.seen.every(({ method }) => method === 'GET')).toBe(true);
});

it('succeeds with a warning when a volume is larger than requested', async () => {
  server.put('/apis/apps/v1/namespaces/c/statefulsets', {
    metadata: { namespace: 'c', name: 'binnacle' },
  });
  server.put('/api/v1/namespaces/c/persistentvolumeclaims', {
    metadata: { namespace: 'c', name: 'data-binnacle-0' },
    spec: { resources: { requests: { storage: '9Gi' } } },
    status: { phase: 'Bound' },
  });
  await run(testKit());
  expect(lines.at(-1)).toBe('done');
  expect(reasons()).toContain('VolumeLargerThanRequested');
});

const issued = (): string[] => lines.splice(0).filter((line) => /^issue|CA/.test(line));
const allLeaves = (reason: string): string[] =>
  ['server', 'peer', 'client'].map((role) => `issue Secret binnacle-${role}-tls (${reason})`);

it('reissues certificates when their lifetime is lowered, not when it is raised', async () => {
  await run(testKit());
  issued();
  await run(testKit({ certificateLifetimeDays: 30 }));
  expect(issued()).toEqual(allLeaves('the lifetime was shortened'));
  await run(testKit({ certificateLifetimeDays: 30 }));
  await run(testKit());
  expect(issued()).toEqual([]);
});

it('rotates only the leaf certificates, once per generation or request', async () => {
  await run(testKit());
  issued();
  await run(testKit({ certificateGeneration: 2 }));
  expect(issued()).toEqual(allLeaves('tls.certificateGeneration changed from 1 to 2'));
  const options = { gateTimeoutMs: 1000, clientGraceMs: 0, dryRun: false, reissue: true, print };
  await reconcile(api, testKit(), options);
  expect(issued()).toEqual(allLeaves('rotation was requested'));
  await run(testKit({ certificateGeneration: 2 }));
  expect(issued()).toEqual([]);
  await expect(reconcile(api, testKit({ mode: 'plain' }), options)).rejects.toThrow('is plain');
});

it('holds a new installation for a restore before members can start', async () => {
  const backup = {
    destination: { kind: 'volume', path: '/backup' } as const,
    retention: { count: 1, days: 1 },
    encryptionKeyFile: '',
    compression: 'none' as const,
    verify: true,
    waitForRestore: true,
  };
  await run({ ...testKit(), backup });
  const record = await new RecordStore(api, { namespace: 'c', statefulSet: 'binnacle' }).read();
  expect(record).toMatchObject({ state: 'founding', generation: 1, placeholderGeneration: 1 });
  expect(lines).toContain(
    'set the policy in ConfigMap binnacle-tls: accept mutual, advertise https',
  );
});

it('issues certificates even if a webhook rejects a volume expansion, and then fails', async () => {
  server.put('/api/v1/namespaces/c/persistentvolumeclaims', {
    metadata: { namespace: 'c', name: 'data-binnacle-0' },
    spec: { resources: { requests: { storage: '1Gi' } } },
    status: { phase: 'Bound' },
  });
  server.fail({ status: 500, reason: 'InternalError', method: 'PATCH' });
  await expect(run(testKit())).rejects.toThrow('failed to expand volume data-binnacle-0');
  expect(lines).toContain('issue Secret binnacle-server-tls (new)');
  expect(lines.at(-1)).toEqual(VALID);
});

it('issues certificates that are valid immediately, even if its clock is hours ahead', async () => {
  const now = new Date();
  vi.useFakeTimers({ toFake: ['Date'], now: now.getTime() + 5 * 3_600_000 });
  try {
    await run(testKit());
  } finally {
    vi.useRealTimers();
  }
  for (const { data } of server.all('secrets', 'c') as Secret[]) {
    const certificate = new X509Certificate(Buffer.from(data?.['tls.crt'] ?? '', 'base64'));
    expect(certificate.validFromDate < now, certificate.subject).toBe(true);
  }
});

it('names the pods that block a gate, and resumes there later', async () => {
  await run(testKit());
  server.put('/api/v1/namespaces/c/configmaps', {
    metadata: { namespace: 'c', name: 'binnacle-cluster' },
  });
  server.put('/apis/apps/v1/namespaces/c/statefulsets', {
    metadata: { namespace: 'c', name: 'binnacle' },
    spec: { replicas: 1 },
  });
  await expect(run(testKit({ caGeneration: 2 }))).rejects.toThrow(
    /every member trusts the old CA and the new one: binnacle-0 has no pod/,
  );
  lines = [];
  await expect(run(testKit({ caGeneration: 2 }))).rejects.toThrow('binnacle-0 has no pod');
  expect(lines[0]).toContain('waiting until every member trusts the old CA and the new one');
});

it('carries the grace period over from one Job to the next', async () => {
  const dayMs = 24 * 3_600_000;
  const random = (): number => 0.6; // nobody dies
  const startMs = START_MS;
  const cluster = new SimulatedCluster(testKit(), { random, startMs, clientGraceMs: dayMs });
  const options = { gateTimeoutMs: 60_000, clientGraceMs: dayMs };
  /** Until the next one replaces it. It took a while to start. */
  const runForADay = async (): Promise<void> => {
    const endMs = cluster.nowMs + dayMs - 3_600_000 / 2;
    const sleep = async (): Promise<void> => {
      if (cluster.nowMs >= endMs) throw new Error('replaced');
      await cluster.sleep(3_600_000 / 4);
      cluster.settle();
    };
    const query = (address: string) => cluster.query(address);
    const emitEvent = () => Promise.resolve();
    const world = {
      api: cluster.api,
      now: () => cluster.now,
      print: () => {},
      query,
      sleep,
      emitEvent,
    };
    await runTask(new CertificateTask(world, options), world, cluster.kit);
  };
  await runForADay();
  cluster.api.put(CONFIG_MAPS, { metadata: { namespace: 'c', name: 'binnacle-cluster' } });
  cluster.configure(testKit({ caGeneration: 2 }));
  await expect(runForADay()).rejects.toThrow('replaced');
  await runForADay();
});

it('makes only requests that its rules allow', async () => {
  const kit = testKit({ mode: 'plain' });
  const random = (): number => 0.6; // nobody dies
  const startMs = START_MS;
  const cluster = new SimulatedCluster(kit, { random, startMs, clientGraceMs: 0 });
  cluster.api.put(CONFIG_MAPS, { metadata: { namespace: 'c', name: 'binnacle-cluster' } });
  cluster.api.put(PERSISTENT_VOLUME_CLAIMS, {
    metadata: { namespace: 'c', name: 'data-binnacle-8' },
    spec: { resources: { requests: { storage: '1Gi' } } },
    status: { phase: 'Bound' },
  });
  const world = {
    api: cluster.api,
    query: (address: string) => cluster.query(address),
    now: () => cluster.now,
    sleep: async (milliseconds: number) => {
      await cluster.sleep(milliseconds);
      cluster.settle();
    },
    print: () => {},
    emitEvent: () => Promise.resolve(),
  };
  for (const tls of [{ mode: 'plain' }, { mode: 'mutual' }, { caGeneration: 2 }] as const) {
    cluster.configure({ ...cluster.kit, tls: { ...cluster.kit.tls, ...tls } });
    await growVolumes(cluster.api, cluster.kit);
    const task = new CertificateTask(world, { gateTimeoutMs: 60_000, clientGraceMs: 0 });
    await runTask(task, world, cluster.kit);
  }
  const rules = rbacRulesOf(kit);
  const used = new Set<number>();
  for (const request of cluster.api.asked) {
    const at = rules.findIndex((rule) => allows(rule, request));
    expect(at, JSON.stringify(request)).toBeGreaterThanOrEqual(0);
    used.add(at);
  }
  // These are for the other tasks, Events and the Lease. Everything else in the rules is needed
  // here.
  const unused = rules.filter((_, i) => !used.has(i)).flatMap(({ resources }) => resources);
  expect(unused).toEqual([
    'persistentvolumeclaims',
    'pods',
    'services',
    'events',
    'deployments',
    'jobs',
    'leases',
    'leases',
  ]);
  expect(cluster.api.peek(SECRETS, 'binnacle-ca')?.data?.['next.key']).toBeUndefined();
});
