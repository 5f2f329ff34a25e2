// `binnacle archive` as a child process, and the archive that it writes.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { loadArchive } from '../../../node/src/operations/backup/archive/catalog.ts';
import { readEntries } from '../../../node/src/operations/backup/archive/reader.ts';
import { openDestination, type SealingKey } from '../../../node/src/operations/backup/index.ts';
import { decode } from '../../../node/src/foundation/wire/index.ts';
import { EntryType } from '../../../node/src/foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../node/src/foundation/wire/gen/raft-internal.ts';
import { BINARY } from '../../support/binary.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

export class ArchiverProcess implements Disposable {
  output = '';
  readonly #child: ChildProcess;

  constructor(args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#child = spawn(BINARY, ['archive', ...args], {
      env: { ...process.env, ...env },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true, // in a process group of its own, for `stop`
    });
    this.#child.stderr?.on('data', (chunk: Buffer) => (this.output += chunk.toString()));
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  async logged(text: string): Promise<void> {
    await eventually(text, () => this.output.includes(text) || this.#child.exitCode !== null).catch(
      () => {},
    );
    if (!this.output.includes(text)) throw new Error(`expected "${text}" in:\n${this.output}`);
  }

  /** Resolves with the exit status. A terminal and systemd also signal the children. */
  async stop({ includesChildren = false } = {}): Promise<number | null> {
    const { pid } = this.#child;
    if (pid === undefined) throw new Error('the archiver did not start');
    const closed = once(this.#child, 'close');
    process.kill(includesChildren ? -pid : pid, 'SIGTERM');
    await closed;
    return this.#child.exitCode;
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }
}

/** The timelines in a directory, each with its requests. */
export async function archivedIn(directory: string, key?: SealingKey) {
  const destination = await openDestination(directory);
  const archived = [];
  for (const timeline of (await loadArchive(destination)).timelines) {
    const requests: InternalRaftRequest[] = [];
    const toIndex = timeline.segments.at(-1)?.last.index ?? 0;
    for await (const batch of readEntries(
      destination,
      timeline,
      timeline.start.index,
      toIndex,
      key,
    )) {
      const normal = batch.filter(({ type }) => type === EntryType.EntryNormal);
      requests.push(...normal.map(({ data }) => decode(InternalRaftRequest, data)));
    }
    const keys = requests.flatMap(({ put }) => (put ? [Buffer.from(put.key).toString()] : []));
    archived.push({ ...timeline, requests, keys });
  }
  return archived;
}
