// Checks what a member keeps across a rebuild of its database, and crashes it meanwhile.
import type { DurableState } from '../checks/observer.ts';
import { DATABASE, type Host } from '../cluster/host.ts';
import type { SimProcess } from '../cluster/process.ts';
import type { Nemesis } from './nemesis.ts';

const RESTART_MS = 100;
const MAX_CRASHES = 12;

export class RebuildWatch {
  private readonly host: Host;
  private readonly nemesis: Nemesis;
  private process: SimProcess | undefined;
  /** What the member had persisted when it stopped to install a copy. */
  private before: DurableState | undefined;
  /** A snapshot from the leader replaced the damaged database while the member was stopping. */
  private isReplaced = false;

  /** @param crashAt the disk operation of the rebuild at which the member first crashes */
  constructor(host: Host, nemesis: Nemesis, crashAt: number | undefined) {
    this.host = host;
    this.nemesis = nemesis;
    this.process = host.process;
    host.onOpened = (process) => this.opened(process);
    host.onQuarantined = () => {
      if (!host.disk.paths().some((path) => path.endsWith('/rebuilt.db')))
        this.violated('uselessStop', 'stops for a rebuild without having a copy');
      this.before = this.process?.durable && { ...this.process.durable };
      const scrubber = this.process?.integrity?.scrubber;
      this.isReplaced = scrubber !== undefined && scrubber.damage === undefined;
      if (crashAt !== undefined) this.crash(crashAt, MAX_CRASHES);
    };
    if (crashAt !== undefined && host.process === undefined) this.crash(crashAt, MAX_CRASHES);
  }

  end(): void {
    this.host.onOpened = this.host.onQuarantined = undefined;
  }

  /** Each attempt gets one disk operation further. */
  private crash(operations: number, left: number): void {
    const { host, nemesis } = this;
    host.disk.crashAt(operations, () => {
      host.kill(nemesis.parts.random.pick(['process', 'power'] as const));
      if (left > 0) this.crash(operations + 1, left - 1);
      nemesis.startLater(host, RESTART_MS);
    });
  }

  private opened(process: SimProcess): void {
    const { before, host } = this;
    this.process = process;
    this.before = undefined;
    host.disk.forgetCrash();
    const paths = host.disk.paths();
    const leftover = paths.find((path) => /\/(rebuilt\.db|tmp-[^/]*)$/.test(path));
    if (leftover !== undefined) this.violated('quarantine', `leaves ${leftover} behind`);
    if (before === undefined) return;
    const kept = paths.filter((path) => path.includes('/corrupt-'));
    const isKept = kept.length === 1 || (kept.length === 0 && this.isReplaced);
    if (!isKept || !host.disk.has(DATABASE))
      this.violated('quarantine', `keeps ${kept.length} damaged databases`);
    const { term, vote, lastIndex, lastTerm } = process.durable ?? before;
    if (term < before.term || (term === before.term && before.vote !== 0n && vote !== before.vote))
      this.violated('rebuildForgets', 'has lost its term or its vote');
    if (lastTerm === before.lastTerm && lastIndex < before.lastIndex)
      this.violated('rebuildForgets', `has lost entries up to ${before.lastIndex}`);
  }

  private violated(check: string, text: string): void {
    this.nemesis.parts.violated(check, `${this.host.name} ${text}`);
  }
}
