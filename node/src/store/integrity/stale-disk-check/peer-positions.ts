// Members announce how far their disks have come, and remember their peers' positions in
// `member/peer-positions`. A member that later starts from an older disk learns it from them.
import {
  NO_MEMBER,
  crc32c,
  formatId,
  messageOf,
  utf8FromText,
  type Disk,
  type Logger,
  type MemberId,
} from '../../../foundation/base/index.ts';
import { FIRST_ELECTED_TERM, type DiskPosition, type Replica } from '../../raft/index.ts';
import type { DataPaths } from '../../server-flags/index.ts';
import { OwnedFile, removeFile, type Owner } from '../files/owned-file.ts';

/** An unchanged position is repeated after this many election timeouts, in case it was lost. */
const REPEAT_ELECTIONS = 10;

/** By the peer's ID in hexadecimal. */
type Positions = Readonly<Record<string, DiskPosition>>;

const checksumOf = (json: string): string => String(crc32c(0, utf8FromText(json)));
const isSame = (one: DiskPosition, other: DiskPosition | undefined): boolean =>
  one.term === other?.term && one.index === other.index;

/** The file only adds evidence, so a member works without it. */
export class PositionFile {
  private readonly file: OwnedFile;
  private readonly logger: Logger;
  private positions: Positions = {};
  private writing = Promise.resolve();
  private isFailing = false;

  private constructor(file: OwnedFile, logger: Logger) {
    this.file = file;
    this.logger = logger;
  }

  static async open(
    disk: Disk,
    logger: Logger,
    source: Owner & { readonly paths: DataPaths; readonly hardState: { readonly term: number } },
  ): Promise<PositionFile> {
    const path = source.paths.peerPositions;
    const opened = new PositionFile(new OwnedFile(disk, path, source), logger);
    // A new or restored cluster can have the IDs of the one that left the file.
    if (source.hardState.term < FIRST_ELECTED_TERM) await removeFile(disk, path);
    await opened.read().catch((error: unknown) => {
      logger.warn("discarded the peers' positions", { path, error: messageOf(error) });
    });
    return opened;
  }

  get(id: MemberId): DiskPosition | undefined {
    return this.positions[formatId(id)];
  }

  /** Writes in the background, and keeps only the positions of `members`. */
  set(id: MemberId, position: DiskPosition, members: readonly MemberId[]): void {
    if (isSame(position, this.get(id))) return;
    const names = members.map(formatId);
    const kept = Object.entries(this.positions).filter(([name]) => names.includes(name));
    const positions = { ...Object.fromEntries(kept), [formatId(id)]: position };
    this.positions = positions;
    this.writing = this.writing.then(() =>
      positions === this.positions ? this.write(positions) : undefined,
    );
  }

  idle(): Promise<void> {
    return this.writing;
  }

  private async read(): Promise<void> {
    const [json, checksum] = (await this.file.read()) ?? [];
    if (json === undefined) return;
    if (checksum !== checksumOf(json)) throw new Error('it is damaged');
    // The checksum shows that `write` produced it.
    this.positions = JSON.parse(json) as Positions;
  }

  private async write(positions: Positions): Promise<void> {
    const json = JSON.stringify(positions);
    try {
      await this.file.write([json, checksumOf(json)]);
      this.isFailing = false;
    } catch (error) {
      const fields = { path: this.file.path, error: messageOf(error) };
      if (!this.isFailing) this.logger.warn("failed to write the peers' positions", fields);
      this.isFailing = true;
    }
  }
}

export interface PeerPositionsDeps {
  readonly replica: Replica;
  readonly file: Pick<PositionFile, 'set'>;
  readonly electionTicks: number;
  /** May lose the announcement. */
  readonly send: (to: MemberId, position: DiskPosition) => void;
}

export class PeerPositions {
  private readonly deps: PeerPositionsDeps;
  private announced: DiskPosition | undefined;
  private quietTicks = Infinity;

  constructor(deps: PeerPositionsDeps) {
    this.deps = deps;
  }

  /** Each announcement costs the peers a disk write, so there is one for each election timeout. */
  tick(): void {
    const { replica, electionTicks } = this.deps;
    if (++this.quietTicks < electionTicks) return;
    const isDue = this.quietTicks >= REPEAT_ELECTIONS * electionTicks;
    if (isDue || !isSame(replica.status.diskPosition, this.announced)) this.announce();
  }

  announce(): void {
    const { replica, send } = this.deps;
    const { diskCheck, status } = replica;
    // A lower position would replace the peers' evidence before the check has used it.
    if (replica.leader === NO_MEMBER || diskCheck.loss !== undefined) return;
    this.announced = status.diskPosition;
    this.quietTicks = 0;
    for (const id of this.members) if (id !== status.id) send(id, this.announced);
  }

  receive(from: MemberId, position: DiskPosition): void {
    const { replica, file } = this.deps;
    const { members } = this;
    // A member that was not restored with this one has the same ID, but not the same leader.
    if (replica.leader === NO_MEMBER || position.term !== replica.status.term) return;
    if (members.includes(from)) file.set(from, position, members);
  }

  private get members(): MemberId[] {
    const { voters, learners } = this.deps.replica.status;
    return [...voters, ...learners];
  }
}
