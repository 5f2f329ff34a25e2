/**
 * One member's data directory with gigabytes of values. It is filled once, and the two servers
 * take turns running on it: two copies would not fit in the page cache.
 */
import { readdirSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EtcdctlCluster } from '../../support/etcdctl-cluster.ts';
import { oracle, scratchDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { LONG_TIMEOUT_MS } from '../lib/generator.ts';
import type { Dataset } from '../lib/workload.ts';
import { runLoad, target } from '../special/run-load.ts';

/** The database with its history, a backup, the copy that verifies it, and the logs. */
const SPACE_PER_VALUE = 4;
const QUOTA = ['--quota-backend-bytes', String(64 * 2 ** 30)];
/** An entry of the fill has up to 1 MB, so few of them may stay in the log. */
const FILL_FLAGS = [
  ...QUOTA,
  ...['--unsafe-no-fsync', '--snapshot-count', '50', '--snapshot-catchup-entries', '10'],
];

export class LargeDatabase implements Dataset {
  readonly title: string;
  readonly valueBytes: number;
  readonly #keys: number;
  #filled: Promise<{ directory: string; creator: EtcdctlCluster }> | undefined;

  constructor(keys: number, valueBytes: number) {
    this.title = `the database of ${keys.toLocaleString('en')} values of ${valueBytes / 1000} kB`;
    this.valueBytes = valueBytes;
    this.#keys = keys;
  }

  keysAt(scale: number): number {
    return Math.ceil(this.#keys * scale);
  }

  checkSpace(scale: number): void {
    const { bavail, bsize } = statfsSync(tmpdir());
    const free = bavail * bsize;
    const needed = SPACE_PER_VALUE * this.keysAt(scale) * this.valueBytes;
    if (free >= needed) return;
    const gb = (bytes: number): string => `${(bytes / 1e9).toFixed(1)} GB`;
    throw new Error(
      `${this.title} needs ${gb(needed)} in ${tmpdir()}, but only ${gb(free)} are free. ` +
        'Free some space, set TMPDIR to another disk, or lower --scale',
    );
  }

  async open(binary: string, scale: number): Promise<EtcdctlCluster> {
    const { directory, creator } = await (this.#filled ??= this.#fill(scale));
    // Both servers begin with the database in the page cache, whatever the previous turn left
    // there.
    const file = join(creator.members[0]!.dataDir, 'member/snap/db');
    await command('dd', `if=${file}`, 'of=/dev/null', 'bs=4M');
    return EtcdctlCluster.start({
      binary,
      members: 1,
      tls: false,
      flags: QUOTA,
      directory,
      inPlaceOf: creator,
      startTimeoutMs: LONG_TIMEOUT_MS,
    });
  }

  async #fill(scale: number): Promise<{ directory: string; creator: EtcdctlCluster }> {
    this.checkSpace(scale);
    const directory = scratchDirectory('bench-large');
    const options = {
      binary: oracle('etcd'),
      members: 1,
      tls: false,
      flags: FILL_FLAGS,
      directory,
    };
    const creator = await EtcdctlCluster.start(options);
    try {
      const sizes = ['--keys', String(this.keysAt(scale)), '--value-size', String(this.valueBytes)];
      await runLoad('fill', [...target(creator), ...sizes, '--per-txn', '100', '--writers', '4']);
    } finally {
      await creator.members[0]?.stop('SIGTERM', LONG_TIMEOUT_MS);
    }
    await command('sync', '--file-system', directory);
    return { directory, creator };
  }
}

/** Removes the files of a stopped member from the page cache, as a reboot would. */
export async function evict(dataDir: string): Promise<void> {
  await command('sync', '--file-system', dataDir);
  for (const entry of readdirSync(dataDir, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    await command('dd', `if=${join(entry.parentPath, entry.name)}`, 'iflag=nocache', 'count=0');
  }
}

export async function command(program: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await run(program, args, { timeoutMs: LONG_TIMEOUT_MS });
  if (code !== 0) throw new Error(`${program} ${args.join(' ')}: ${stderr}`);
}
