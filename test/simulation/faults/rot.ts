// Damages pages that have checksums, on several members at once and while other faults continue.
// Clients keep using those members, so the usual checks show that no wrong data is served.
import { bytesFromLatin1, concatBytes } from '../../../node/src/foundation/base/index.ts';
import { MemoryDisk } from '../../../node/src/foundation/base/testing/memory-disk.ts';
import { FakeClock } from '../../../node/src/foundation/base/testing/fake-clock.ts';
import type { Member } from '../../../node/src/store/server/index.ts';
import { SCRUB_START, verifyFile } from '../../../node/src/store/storage/index.ts';
import { usedPages } from '../../../node/src/store/storage/backend/testing/raw-file.ts';
import { KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { DATABASE, type Host } from '../cluster/host.ts';
import type { CorruptKind } from '../disk/corruption.ts';
import type { PlannedFault } from '../scenario.ts';
import type { FaultMaker, Nemesis } from './nemesis.ts';
import { LONG_LOG } from './profiles.ts';
import { RebuildWatch } from './rebuild-watch.ts';

const PAGE_BYTES = 4096;
const POLL_MS = 300;
/** The writes of this period may be lost. */
const LOST_MS = 700;
const HITS = 3;
/** These fill pages that no write replaces, so that damage lasts. */
const FILLERS = 8;
const FILLER_BYTES = 900;

/** Whether no member ever needs a snapshot. */
export const hasLongLog = ({ parts }: Nemesis): boolean =>
  parts.scenario.flags.every((one) =>
    Object.entries(LONG_LOG).every(([name, value]) => one[name] === value),
  );

/**
 * Whether the cluster can repair itself without this host's data. A lagging member can provide a
 * copy only if the logs reach back to it, so otherwise every quorum needs an intact member.
 */
export function canSpare(nemesis: Nemesis, host: Host): boolean {
  const hosts = nemesis.memberHosts();
  const intact = hosts.filter((one) => one !== host && !one.isDamaged && one.process?.isServing);
  return intact.length > (hasLongLog(nemesis) ? 0 : hosts.length / 2);
}

/**
 * `how` is `value`, `lostWrites` or a CorruptKind. With `durationMs`, the member is down for that
 * long. With `count`, it crashes repeatedly during its rebuild.
 */
export const rot: FaultMaker = (fault, nemesis) => {
  const host = nemesis.target(fault);
  if (!host?.disk.has(DATABASE) || !canSpare(nemesis, host)) return undefined;
  for (let i = 0; nemesis.counts['rot'] === undefined && i < FILLERS; i++) {
    const filler = { key: bytesFromLatin1(`!filler${i}`), value: new Uint8Array(FILLER_BYTES) };
    void nemesis.parts.operator.ask(KVService.put, filler);
  }
  const earlier = host.disk.contentOf(DATABASE);
  nemesis.parts.scheduler.after(LOST_MS, () => {
    const isPossible = host.disk.has(DATABASE) && nemesis.damaged === undefined;
    if (!isPossible || host.isDamaged || nemesis.isCalm || !canSpare(nemesis, host)) return;
    if (nemesis.parts.operator.isRemoving) return;
    damage(host, fault, nemesis, earlier);
    new Rot(host, fault, nemesis).poll();
  });
  return `${host.name}, ${fault.how}`;
};

function damage(host: Host, fault: PlannedFault, nemesis: Nemesis, earlier: Uint8Array): void {
  const { how = 'bitFlip', durationMs } = fault;
  const { random } = nemesis.parts;
  host.isDamaged = true;
  if (durationMs !== undefined || how === 'lostDirectoryEntry') {
    host.kill('process');
    nemesis.startLater(host, durationMs ?? POLL_MS);
  }
  if (how === 'value') {
    const file = host.disk.contentOf(DATABASE);
    for (const { page } of usedPages(file)) {
      if (!page.isLeaf || page.count === 0 || random.onceIn(2)) continue;
      const value = page.value(random.below(page.count));
      const at = value.byteOffset + value.length - 1;
      host.disk.overwrite(DATABASE, at, Uint8Array.of(file[at]! ^ 1));
    }
    return;
  }
  if (how !== 'lostWrites') {
    // A scenario is plain data; the disk defines the valid kinds.
    for (let i = 0; i < HITS; i++)
      nemesis.say(`${host.name}: ${host.disk.corrupt(how as CorruptKind, 'db', random)}`);
    return;
  }
  const end = Math.min(earlier.length, host.disk.contentOf(DATABASE).length);
  for (let at = 0; at < end; at += PAGE_BYTES)
    if (random.onceIn(2)) host.disk.overwrite(DATABASE, at, earlier.slice(at, at + PAGE_BYTES));
}

class Rot {
  private readonly host: Host;
  private readonly nemesis: Nemesis;
  private readonly watch: RebuildWatch;
  private hasTriedBackup = false;
  /** The commit in which the file was last found intact. */
  private intactAt: number | undefined;
  private isOver = false;

  constructor(host: Host, fault: PlannedFault, nemesis: Nemesis) {
    this.host = host;
    this.nemesis = nemesis;
    this.watch = new RebuildWatch(host, nemesis, fault.count);
  }

  poll(): void {
    const { host, nemesis } = this;
    if (this.isOver || host.entry === undefined) {
      host.isDamaged = false;
      return this.watch.end();
    }
    const member = host.process?.isServing === true ? host.process.member : undefined;
    if (member === undefined) this.intactAt = undefined;
    else void this.inspect(member).catch(() => (this.intactAt = undefined));
    nemesis.parts.scheduler.after(POLL_MS, () => this.poll());
  }

  /** The damage is over once two further commits have also replaced both meta pages. */
  private async inspect(member: Member): Promise<void> {
    if (!this.hasTriedBackup && this.nemesis.parts.random.onceIn(3)) await this.backUp(member);
    const file = await member.state.backend.onDisk();
    file.store.onDamage = undefined; // the member must find it without help
    try {
      let next = await file.scrub(SCRUB_START);
      while (next !== undefined) next = await file.scrub(next);
    } finally {
      file.close();
    }
    if (this.host.process?.integrity?.scrubber.damage !== undefined) return;
    this.intactAt ??= file.meta.txid;
    this.isOver = Math.abs(file.meta.txid - this.intactAt) >= 2;
  }

  private async backUp(member: Member): Promise<void> {
    this.hasTriedBackup = true;
    const copy = await member.databaseCopy();
    const chunks: Uint8Array[] = [];
    try {
      for await (const chunk of copy.read()) chunks.push(chunk);
    } finally {
      copy.close();
    }
    const disk = new MemoryDisk();
    disk.setContent('/backup', concatBytes(chunks));
    await verifyFile({ disk, clock: new FakeClock() }, '/backup').catch(() =>
      this.nemesis.parts.violated('corruptCopy', `${this.host.name} provides a damaged backup`),
    );
  }
}
