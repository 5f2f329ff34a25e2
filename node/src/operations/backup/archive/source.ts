// The cluster as the archiver sees it: which member to read from, and whether its log continues the
// archive.
import { GrpcStatus, equalBytes, messageOf, present } from '../../../foundation/base/index.ts';
import { statusOf } from '../../../foundation/client/errors.ts';
import {
  ArchiveReportRequest,
  type ArchiveReportResponse,
  type OriginResponse,
  type StepDownRequest,
  type ReadLogRequest,
  type ReadLogResponse,
} from '../../../foundation/wire/gen/archive.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';
import { BackupError } from '../errors.ts';
import type { Point } from './names.ts';
import { pointOf } from './segment.ts';

const PAGE_BYTES = 4 * 1024 ** 2;

/** Calls to one member. */
export interface MemberLink {
  /** The member's ID, in the form that a manifest uses. */
  readonly id: string;
  readonly isLeader: boolean;
  readLog(request: ReadLogRequest): Promise<ReadLogResponse>;
  report(request: ArchiveReportRequest): Promise<ArchiveReportResponse>;
  origin(): Promise<OriginResponse>;
  stepDown(request: StepDownRequest): Promise<unknown>;
}

/**
 * Finds the reachable members, those with the newest log first.
 * @throws BackupError Source if there is none
 */
export type Discover = () => Promise<readonly MemberLink[]>;

/**
 * `diverged`: the cluster has another entry at that index, or has not reached it. `purged`: no
 * member can tell any more.
 */
export type Discontinuity = 'diverged' | 'purged';

export interface Page {
  /** The first entry is the one that the read started at. */
  readonly entries: readonly Entry[];
  readonly appliedIndex: number;
}

export class ClusterSource {
  private readonly discover: Discover;
  private members: Promise<readonly MemberLink[]> | undefined;

  constructor(discover: Discover) {
    this.discover = discover;
  }

  /**
   * Reads from an entry that the caller already has, which proves that the log is the same up to
   * there.
   */
  read(from: Point | Entry, maxBytes = PAGE_BYTES): Promise<Page | Discontinuity> {
    return this.withMembers(async (members) => {
      let failure: { error: unknown } | undefined;
      for (const [i, member] of members.entries()) {
        try {
          const response = await member.readLog({ fromIndex: from.index, maxBytes });
          if (i === 0 && !response.isLeader) this.members = undefined;
          const page = pageOf(response, from);
          // Only the most current member decides that the history has changed.
          if (page === 'diverged' ? i === 0 : page !== 'purged') return page;
        } catch (error) {
          if (i === 0) throw error;
          if (statusOf(error) !== GrpcStatus.Unimplemented) failure = { error };
        }
      }
      // The member that failed may have the entry.
      if (failure !== undefined) throw failure.error;
      return 'purged';
    });
  }

  /**
   * The ids of the members whose own log has all of these entries. Members that cannot tell are
   * left out.
   */
  membersWith(points: readonly Point[]): Promise<string[]> {
    this.members = undefined;
    const has = async (member: MemberLink, point: Point): Promise<boolean> => {
      const request = { fromIndex: point.index, maxBytes: 0 };
      const response = await member.readLog(request).catch(() => undefined);
      return response !== undefined && typeof pageOf(response, point) !== 'string';
    };
    return this.withMembers(async (members) => {
      const found = await Promise.all(
        members.map(async (member) => {
          const results = await Promise.all(points.map((point) => has(member, point)));
          return results.every(Boolean) ? [member.id] : [];
        }),
      );
      return found.flat();
    });
  }

  report(request: Partial<ArchiveReportRequest>): Promise<ArchiveReportResponse> {
    return this.withLeader((leader) => leader.report(ArchiveReportRequest.create(request)));
  }

  /** Needs no leader. */
  origin(): Promise<OriginResponse> {
    return this.withMembers(([newest]) => present(newest, 'discovery finds a member').origin());
  }

  stepDown(request: StepDownRequest): Promise<unknown> {
    return this.withLeader((leader) => leader.stepDown(request));
  }

  private withLeader<T>(work: (leader: MemberLink) => Promise<T>): Promise<T> {
    return this.withMembers(([leader]) => {
      if (leader?.isLeader !== true) throw new BackupError('Source', 'the cluster has no leader');
      return work(leader);
    });
  }

  private async withMembers<T>(work: (members: readonly MemberLink[]) => Promise<T>): Promise<T> {
    const members = (this.members ??= this.discover());
    try {
      return await work(await members);
    } catch (error) {
      if (this.members === members) this.members = undefined;
      if (statusOf(error) !== GrpcStatus.Unimplemented) throw error;
      throw new BackupError(
        'Source',
        `the leader does not support continuous archiving (${messageOf(error)}). Finish the upgrade, or move leadership to an upgraded member`,
        { cause: error },
      );
    }
  }
}

function pageOf(response: ReadLogResponse, from: Point | Entry): Page | Discontinuity {
  const [first] = response.entries;
  if (first === undefined) return from.index > response.appliedIndex ? 'diverged' : 'purged';
  const isSame =
    'id' in from
      ? pointOf(first)?.id === from.id
      : first.term === from.term && equalBytes(first.data, from.data);
  return isSame ? response : 'diverged';
}
