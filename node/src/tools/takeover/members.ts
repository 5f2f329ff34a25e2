// Calls the members through `kubectl port-forward`. etcd's image may have no tool to do it for us.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '../../foundation/base/index.ts';
import { Client, type Member } from '../../foundation/client/index.ts';
import { readClusterVersion } from '../../foundation/client/member-pages.ts';
import { CLIENT_PORT, MAX_MEMBERS } from '../../operations/kubernetes/index.ts';
import { Problem } from '../terminal/problem.ts';
import { lineWith } from '../kubectl/index.ts';
import { accessTo, type Access } from './access.ts';
import type { Takeover } from './context.ts';
import { readPods } from './installation.ts';

const CALL_TIMEOUT_MS = 10_000;

export interface MemberState {
  readonly pod: string;
  readonly id: bigint;
  readonly isLeader: boolean;
  /** The version of etcd that it runs or implements. */
  readonly version: string;
  /** The cluster's members, confirmed by a quorum. */
  readonly members: readonly Member[];
  readonly errors: readonly string[];
  readonly databaseBytes: number;
}

export class Members {
  private readonly takeover: Takeover;

  constructor(takeover: Takeover) {
    this.takeover = takeover;
  }

  /** @throws Problem unless every one of them has caught up with a quorum */
  states(pods: readonly string[]): Promise<MemberState[]> {
    return Promise.all(
      pods.map((pod) =>
        this.call(pod, async (client, endpoint) => {
          const { members } = await client.cluster.list();
          const { header, leader, version, errors, dbSize } =
            await client.maintenance.status(endpoint);
          const id = header.memberId;
          return {
            pod,
            id,
            isLeader: leader === id,
            version,
            members,
            errors,
            databaseBytes: Number(dbSize),
          };
        }),
      ),
    );
  }

  clusterVersion(pod: string): Promise<string | undefined> {
    return this.call(pod, (_, endpoint, { tls }) =>
      readClusterVersion(endpoint, tls, CALL_TIMEOUT_MS),
    );
  }

  moveLeader(leader: MemberState, target: MemberState): Promise<void> {
    return this.call(leader.pod, (client, endpoint) =>
      client.maintenance.moveLeader(target.id, { endpoint }),
    );
  }

  /** Saves a snapshot, verifies its checksum, and prints where it is. */
  async saveSnapshot(pod: string): Promise<void> {
    const { name, directory, screen } = this.takeover;
    const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
    const path = join(directory, `${name}-${time}.db`);
    const partial = `${path}.part`;
    await mkdir(directory, { recursive: true });
    await this.call(pod, (client) =>
      pipeline(
        client.maintenance.snapshot({ timeoutMs: Infinity }),
        createWriteStream(partial, { mode: 0o600, flush: true }),
      ),
    );
    await rename(partial, path);
    screen.line(`Saved a snapshot as ${path}`);
  }

  private async call<T>(
    pod: string,
    use: (client: Client, endpoint: string, access: Access) => Promise<T>,
  ): Promise<T> {
    const { name, kubectl } = this.takeover;
    const found = (await readPods(kubectl, name, MAX_MEMBERS)).find(
      (one) => one?.metadata.name === pod,
    );
    if (found === undefined) throw new Problem(`pod ${pod} does not exist`);
    const access = await accessTo(this.takeover, found);
    const args = ['port-forward', `pod/${pod}`, `:${CLIENT_PORT}`, '--address=127.0.0.1'];
    const forward = spawn('kubectl', kubectl.line(args));
    const failure = Promise.all([text(forward.stderr), once(forward, 'exit')]);
    try {
      const line = await Promise.race([lineWith(forward, /^Forwarding from/), failure]);
      if (typeof line !== 'string') throw new Error(line[0].trim());
      const scheme = access.tls === undefined ? 'http' : 'https';
      const endpoint = `${scheme}://${/127\.0\.0\.1:\d+/.exec(line)?.[0]}`;
      using client = new Client({
        ...access,
        endpoints: [endpoint],
        timeoutMs: CALL_TIMEOUT_MS,
      });
      return await use(client, endpoint, access);
    } catch (error) {
      throw new Problem(`cannot query the member in pod ${pod}: ${messageOf(error)}`);
    } finally {
      forward.kill();
    }
  }
}

/** What prevents replacing a member of the cluster in these pods. */
export function healthObstacles(states: readonly MemberState[], pods: readonly string[]): string[] {
  const obstacles = states.flatMap(({ pod, errors, members }) => {
    const voters = members.filter(({ name, isLearner }) => !isLearner && pods.includes(name));
    const names = members.map(({ name, peerUrls }) => name || peerUrls.join()).sort();
    if (voters.length !== pods.length || members.length !== pods.length)
      return `The cluster's members are ${names.join(', ')}, rather than one voter for each pod. Correct that with etcdctl member`;
    return errors.map((error) => `${pod} reports: ${error.trim()}. Resolve that first`);
  });
  return [...new Set(obstacles)];
}
