// A cluster with one known value, for tests that damage its databases.
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { samplesIn } from '../../../node/src/foundation/client/metrics-text.ts';
import { startCluster, type ClusterOptions, type TestCluster } from '../../support/cluster.ts';
import { databaseHas, keptDatabases, replaceText } from '../../support/damage.ts';
import type { TestMember } from '../../support/member.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

export const GOOD = 'balance=1000';
export const BAD = 'balance=9000';
export const TIMEOUT = { timeout: 240_000 };
export const WAIT_MS = 120_000;
export const FREQUENT_SNAPSHOTS = ['--snapshot-count=5', '--snapshot-catchup-entries=1'];

export const logOf = (member: TestMember): string => readFileSync(member.logFile, 'utf8');

export async function damageStopped(member: TestMember, text: string, replacement: string) {
  await member.stop();
  replaceText(member.dataDir, text, replacement);
  member.start();
}

export class DamagedCluster {
  readonly cluster: TestCluster;
  client: Client;

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
    const { endpoints, clientTls: tls } = cluster;
    this.client = new Client({ endpoints, ...(tls && { tls }) });
  }

  static async start(options: ClusterOptions = {}): Promise<DamagedCluster> {
    const flags = ['--data-check', '--backend-batch-interval=10ms', ...(options.flags ?? [])];
    const started = new DamagedCluster(await startCluster({ members: 3, ...options, flags }));
    const { client, cluster } = started;
    await client.put('account', GOOD);
    // Later writes go to other pages, so they do not rewrite the damaged one.
    for (let i = 0; i < 20; i++) await client.put(`filler/${i}`, 'x'.repeat(1_000));
    for (const member of cluster.members)
      await eventually('a commit', () => databaseHas(member.dataDir, 'filler/19'));
    return started;
  }

  async stop(): Promise<void> {
    this.client.close();
    await this.cluster.stop();
  }

  /** Undefined while the member is down. */
  async metric(member: TestMember, name: string): Promise<number | undefined> {
    const text = await this.cluster.get(member, '/metrics').catch(() => '');
    return samplesIn(text, `binnacle_${name}`)[0]?.value;
  }

  async untilMetric(member: TestMember, name: string, value = 1): Promise<void> {
    const has = async () => (await this.metric(member, name)) === value;
    await eventually(`${name} ${value} on ${member.name}`, has, WAIT_MS);
  }

  async valueAt({ clientUrl: endpoint }: TestMember): Promise<string | undefined> {
    return (await this.client.get('account', { endpoint, serializable: true }))?.text();
  }

  async roles(): Promise<[leader: TestMember, TestMember, TestMember]> {
    const { members } = this.cluster;
    const url = await this.client.maintenance.leaderEndpoint();
    const [first, second] = members.filter(({ clientUrl }) => clientUrl !== url);
    return [members.find(({ clientUrl }) => clientUrl === url)!, first!, second!];
  }

  async untilRebuilt(member: TestMember, times = 1): Promise<void> {
    const rebuilds = () => logOf(member).split('rebuilt the database from').length - 1;
    await eventually(`rebuild ${times} of ${member.name}`, () => rebuilds() === times, WAIT_MS);
    await this.cluster.untilHealthy();
    expect(await eventually('a read', () => this.valueAt(member))).toBe(GOOD);
    expect(keptDatabases(member.dataDir)).toHaveLength(1);
  }

  async backupFrom({ clientUrl: endpoint }: TestMember): Promise<Buffer> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.client.maintenance.snapshot({ endpoint })) chunks.push(chunk);
    return Buffer.concat(chunks);
  }

  async doctor(): Promise<string> {
    return (await runBinnacle(['doctor', '--endpoints', this.cluster.endpoints.join(',')])).stdout;
  }
}
