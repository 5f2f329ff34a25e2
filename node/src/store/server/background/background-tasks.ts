// A member's background tasks: leader tasks, automatic compaction, corruption checks, memory
// monitoring and purging old files.
import { Purger } from '../../storage/index.ts';
import { Archiving } from '../archive/archiving.ts';
import { AutoCompactor } from './auto-compactor.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { CorruptionCheck, Integrity, type DataCheckHooks } from '../../integrity/index.ts';
import { LeaderTasks } from './leader-tasks.ts';
import { LogRetention } from './log-retention.ts';
import type { Member } from '../member/member.ts';
import { MemoryMonitor } from '../memory/monitor.ts';
import { dataPaths } from '../../server-flags/index.ts';
import type { PeerCalls } from '../peer-api/peer-calls.ts';
import type { Endpoint } from '../../peer/index.ts';

export class BackgroundTasks {
  readonly archiving: Archiving;
  readonly integrity: Integrity | undefined;
  /** What the tasks serve on the peer port. */
  readonly endpoints: readonly Endpoint[] = [];
  private readonly member: Member;
  private readonly boot: Bootstrapped;
  private readonly corruption: CorruptionCheck;
  private readonly tasks: { start(): void; stop(): void }[];
  private purger: Purger | undefined;

  /** @param hooks required for the data check */
  constructor(member: Member, boot: Bootstrapped, calls: PeerCalls, hooks?: DataCheckHooks) {
    this.member = member;
    this.boot = boot;
    this.corruption = new CorruptionCheck(member, calls);
    this.archiving = new Archiving(member, boot);
    this.tasks = [
      this.archiving,
      new LeaderTasks(member, async (urls) => (await calls.version(urls))?.allowed),
      new AutoCompactor(member),
      this.corruption,
      new MemoryMonitor(member),
    ];
    member.observe({
      onTimestamp: (entry) => this.archiving.observe(entry),
      beforeCopy: () => this.integrity?.beforeCopy(),
    });
    if (hooks === undefined) return;
    this.integrity = new Integrity(member, boot, calls, hooks);
    const { integrity } = this;
    member.progress.hasOwnDamage = () => integrity.scrubber.damage !== undefined;
    member.progress.outvoted = () => integrity.outvoted;
    this.endpoints = this.integrity.endpoints;
    this.tasks.push(this.integrity);
  }

  /**
   * @throws Error if a peer has a different hash for the same history, in which case this member
   * must not serve
   */
  async checkBeforeServing(): Promise<void> {
    const { boot, member } = this;
    await this.integrity?.check?.load();
    const holdsData = boot.snapshotIndex + boot.consistentIndex.index > 0;
    if (member.config.featureGates.initialCorruptCheck && holdsData)
      await this.corruption.beforeServing();
  }

  /** Call before `start`. */
  add(task: { start(): void; stop(): void }): void {
    this.tasks.push(task);
  }

  start(): void {
    for (const one of this.tasks) one.start();
    this.purger = newPurger(this.member, this.boot, this.archiving);
  }

  stop(): void {
    for (const one of this.tasks) one.stop();
    this.purger?.stop();
  }
}

function newPurger(member: Member, boot: Bootstrapped, archiving: Archiving): Purger {
  const { config, world, logger } = member;
  const { snapDir, walDir } = dataPaths(config);
  const forFollowers = new LogRetention(
    member,
    'releasing log files to save disk space; a lagging follower will need another snapshot',
  );
  return new Purger(
    world,
    [
      { directory: snapDir, suffix: '.snap', keep: config.maxSnapshotFiles },
      { directory: snapDir, suffix: '.snap.db', keep: config.maxSnapshotFiles },
      {
        directory: walDir,
        suffix: '.wal',
        keep: config.maxWalFiles,
        isHeld: (name) => boot.wal.holds(name),
        retained: async (names) =>
          Math.max(
            await archiving.retainedFiles(names),
            await forFollowers.filesFrom(member.catchUp.neededIndex(), names),
          ),
      },
    ],
    logger,
  );
}
