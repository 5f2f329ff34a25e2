/** An API server starts, and fills its watch cache with 100,000 objects. */
import { LONG_TIMEOUT_MS } from '../lib/generator.ts';
import { memoryOf, startCpuMeter } from '../lib/measure.ts';
import type { Cluster, Sample, Setup, Workload } from '../lib/workload.ts';
import { runLoad, target } from '../special/run-load.ts';
import type { ApiServer } from '../../support/api-server.ts';
import { apiServerVersion, startApiServer } from './api-server.ts';

const OBJECTS = 100_000;
const OBJECT_BYTES = 5_000;
const SAMPLE_MS = 50;
/** Kubernetes 1.37 added the feature gate EtcdRangeStream. */
const RANGE_STREAM_MINOR = 37;

const objectsAt = (scale: number): number => Math.ceil(OBJECTS * scale);

const setup: Setup = {
  title: 'kube-apiserver starts',
  flags: [],
  // Decoding the objects keeps all cores busy.
  isSimultaneous: false,
  check: apiServerVersion,
  start: async (cluster, scale) => {
    const sizes = ['--keys', String(objectsAt(scale)), '--value-size', String(OBJECT_BYTES)];
    await runLoad('fill', [...target(cluster), ...sizes, '--config-maps']);
  },
};

export function apiServerStartWorkloads(): Workload[] {
  return [false, true].map((isStream) => ({
    name: `apiserver-start-${isStream ? 'stream' : 'range'}-1m`,
    group: 'apiserver',
    members: 1,
    tls: true,
    short: false,
    isLong: true,
    setup,
    prepare: restart,
    run: (cluster, scale) => measureStart(cluster, objectsAt(scale), isStream),
  }));
}

/** The memory that earlier work left behind must not count. */
async function restart(cluster: Cluster): Promise<void> {
  const member = cluster.members[0]!;
  await member.stop('SIGTERM', LONG_TIMEOUT_MS);
  member.start();
  await cluster.untilHealthy(LONG_TIMEOUT_MS);
}

function gateFlags(isStream: boolean): string[] {
  const version = apiServerVersion();
  if (Number(version.split('.')[1]) >= RANGE_STREAM_MINOR)
    return [`--feature-gates=EtcdRangeStream=${isStream}`];
  if (!isStream) return [];
  throw new Error(`kube-apiserver ${version} cannot use RangeStream. Use version 1.37 or later`);
}

async function measureStart(cluster: Cluster, objects: number, isStream: boolean): Promise<Sample> {
  const flags = gateFlags(isStream);
  let peakAnonymousBytes = 0;
  const sampler = setInterval(() => {
    peakAnonymousBytes = Math.max(peakAnonymousBytes, memoryOf(cluster).anonymousBytes);
  }, SAMPLE_MS);
  const beganMs = performance.now();
  const usedCpuUs = startCpuMeter(cluster);
  let server: ApiServer | undefined;
  try {
    server = await startApiServer(cluster, flags);
    await untilCached(server, objects);
    const startMs = performance.now() - beganMs;
    const figures = { startMs, storeCpuUs: usedCpuUs(), peakAnonymousBytes };
    await checkMethod(server, isStream);
    return { operations: objects, seconds: startMs / 1000, figures };
  } finally {
    clearInterval(sampler);
    await server?.stop();
  }
}

/** The API server rejects a list with a selector until its watch cache is full. */
async function untilCached(server: ApiServer, objects: number): Promise<void> {
  const last = `object-${String(objects - 1).padStart(9, '0')}`;
  const query = `resourceVersion=0&fieldSelector=metadata.name%3D${last}`;
  const list = await server.untilServed(`/api/v1/configmaps?${query}`);
  if (!list.includes(`"name":"${last}"`)) throw new Error(`the API server does not list ${last}`);
}

/** The API server falls back to Range if the store lacks RangeStream. */
async function checkMethod(server: ApiServer, isStream: boolean): Promise<void> {
  const metrics = await server.untilServed('/metrics');
  const has = (name: string): boolean =>
    new RegExp(`^${name}\\{.*operation="listStream",resource="configmaps"\\} [1-9]`, 'm').test(
      metrics,
    );
  const hasStreamed = has('etcd_requests_total') && !has('etcd_request_errors_total');
  if (hasStreamed !== isStream)
    throw new Error(`the API server did not list with ${isStream ? 'RangeStream' : 'Range'}`);
}
