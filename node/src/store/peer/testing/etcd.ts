// Runs a real etcd member in a cluster whose other members are PeerTransport instances.
import { type ChildProcess, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { cacheDirectory } from '../../../foundation/platform/testing/cache.ts';

/** Where test/conformance/build-oracles.sh puts etcd. */
export const etcdBinary = path.join(cacheDirectory, 'bin', 'etcd');

const TOKEN = 'peer-interop';

function idOf(bytes: string | Uint8Array): bigint {
  return createHash('sha1').update(bytes).digest().readBigUInt64BE(0);
}

/** The ID that etcd assigns to an initial member with this peer URL. */
export function memberIdOf(url: string): bigint {
  return idOf(url + TOKEN);
}

export function clusterIdOf(members: readonly bigint[]): bigint {
  const bytes = Buffer.alloc(8 * members.length);
  const sorted = members.toSorted((a, b) => (a < b ? -1 : 1));
  for (const [i, id] of sorted.entries()) bytes.writeBigUInt64BE(id, 8 * i);
  return idOf(bytes);
}

export class EtcdMember {
  readonly clientUrl: string;
  log = '';
  private readonly process: ChildProcess;
  private readonly directory = fs.mkdtempSync(path.join(os.tmpdir(), 'peer-etcd-'));

  /** `peerUrls[0]` is this member's URL. */
  constructor(peerUrls: readonly string[], clientPort: number, flags: readonly string[]) {
    this.clientUrl = `http://127.0.0.1:${clientPort}`;
    const own = peerUrls[0] ?? '';
    const cluster = peerUrls.map((url, i) => `m${i}=${url}`).join(',');
    this.process = spawn(
      etcdBinary,
      [
        '--name=m0',
        `--data-dir=${this.directory}`,
        `--initial-cluster=${cluster}`,
        `--listen-peer-urls=${own}`,
        `--initial-advertise-peer-urls=${own}`,
        `--listen-client-urls=${this.clientUrl}`,
        `--advertise-client-urls=${this.clientUrl}`,
        `--initial-cluster-token=${TOKEN}`,
        '--unsafe-no-fsync',
        ...flags,
      ],
      { stdio: ['ignore', 'ignore', 'pipe'] },
    );
    this.process.stderr?.on('data', (bytes: Buffer) => (this.log += bytes.toString()));
  }

  /** Writes through the JSON gateway. Resolves once the entry is committed. */
  async put(key: string, value: string): Promise<void> {
    const base64 = (text: string): string => Buffer.from(text).toString('base64');
    const response = await fetch(`${this.clientUrl}/v3/kv/put`, {
      method: 'POST',
      body: JSON.stringify({ key: base64(key), value: base64(value) }),
      signal: AbortSignal.timeout(10_000),
    });
    if (!response.ok) throw new Error(`put failed: ${await response.text()}`);
    await response.text();
  }

  async stop(): Promise<void> {
    const exited = new Promise((resolve) => this.process.once('exit', resolve));
    this.process.kill('SIGKILL');
    await exited;
    fs.rmSync(this.directory, { recursive: true });
  }
}
