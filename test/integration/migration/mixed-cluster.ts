// A test cluster whose members switch between a real etcd and Binnacle on the same data.
import { symlinkSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/oracle.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

export const ETCD = {
  '3.5': oracle('etcd-3.5'),
  '3.6': oracle('etcd-last-release'),
  '3.7': oracle('etcd'),
};
export const NOT_BUILT = 'etcd is not built (test/conformance/build-oracles.sh)';

/** `drop-in` is Binnacle, started through a link named etcd. */
export type Server = keyof typeof ETCD | 'drop-in' | 'binnacle';

export class MixedCluster implements AsyncDisposable {
  readonly cluster: TestCluster;
  /** The server that each member starts next. */
  readonly servers: Server[];

  private constructor(cluster: TestCluster, servers: Server[]) {
    this.cluster = cluster;
    this.servers = servers;
  }

  static async start(initial: readonly Server[], flags: readonly string[] = []) {
    const servers = [...initial];
    const cluster = await startCluster({
      members: servers.length,
      flags,
      place(index, directory) {
        const link = join(directory, 'etcd');
        if (index === 0) symlinkSync(BINARY, link);
        const binaries = { ...ETCD, 'drop-in': link, binnacle: BINARY };
        return { launch: () => ({ binary: binaries[servers[index]!]! }) };
      },
    });
    return new MixedCluster(cluster, servers);
  }

  client(login: { user?: string; password?: string } = {}): Client {
    return new Client({ endpoints: this.cluster.endpoints, ...login });
  }

  /** Stops one member and starts `server` on its data, without waiting for it. */
  async switchTo(index: number, server: Server, flags: readonly string[] = []): Promise<void> {
    const member = this.cluster.member(index);
    await member.stop();
    this.servers[index] = server;
    member.start(flags);
  }

  async replace(index: number, server: Server, flags: readonly string[] = []): Promise<void> {
    await this.switchTo(index, server, flags);
    await this.untilHealthy();
  }

  async replaceAll(server: Server): Promise<void> {
    for (const index of this.servers.keys()) await this.replace(index, server);
  }

  /** Unlike the cluster's own check, this fails if a member has exited. */
  async untilHealthy(): Promise<void> {
    await this.cluster.untilHealthy();
    const exited = this.cluster.members.find((member) => !member.isRunning);
    if (exited !== undefined)
      throw new Error(`${exited.name} exited: ${(await logOf(exited)).slice(-4_000)}`);
  }

  /** Resolves once every member reports this cluster version, such as `3.6`. */
  async untilVersion(version: string): Promise<void> {
    for (const member of this.cluster.members) {
      await eventually(`${member.name} to have cluster version ${version}`, async () =>
        (await this.cluster.get(member, '/version')).includes(`"etcdcluster":"${version}.0"`),
      );
    }
  }

  run(...args: string[]): Promise<Outcome> {
    return runBinnacle([...args, `--endpoints=${this.cluster.endpoints.join(',')}`]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster.stop();
  }
}

export const logOf = ({ logFile }: { logFile: string }) => readFile(logFile, 'utf8');
