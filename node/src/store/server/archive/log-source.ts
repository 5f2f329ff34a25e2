// Applied entries for the archiver: from memory, or from the log's files once memory has dropped
// them.
import { entryRequest } from '../../apply/index.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/index.ts';
import type { Log } from '../../raft/index.ts';
import { CommittedReader, WalCorruptError } from '../../storage/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { dataPaths } from '../../server-flags/index.ts';
import type { Member } from '../member/member.ts';

/**
 * The first byte of a put, a delete and a transaction. Most entries are those, and are passed on
 * without being decoded.
 */
const KEY_REQUEST_TAGS = new Set([0x22, 0x2a, 0x32]);

export type LoggingMember = Pick<Member, 'config' | 'world' | 'logger' | 'state'>;

export class LogSource {
  private readonly member: LoggingMember;
  private readonly memory: Log;
  private readonly files: CommittedReader;

  constructor(member: LoggingMember, memory: Log) {
    this.member = member;
    this.memory = memory;
    this.files = new CommittedReader(member.world.disk, dataPaths(member.config).walDir);
  }

  /**
   * See ReadLogRequest. Login tokens are removed.
   * @throws StatusError Unavailable while the log is being replaced
   */
  async read(fromIndex: number, maxBytes: number): Promise<Entry[]> {
    if (fromIndex > this.member.state.appliedIndex) return [];
    const compactedIndex = this.memory.base.index;
    const entries =
      fromIndex > compactedIndex
        ? this.inMemory(fromIndex, maxBytes)
        : await this.inFiles(fromIndex, compactedIndex, maxBytes);
    if (maxBytes === 0) entries.splice(1);
    else if (entries.length === 1 && fromIndex < this.member.state.appliedIndex) {
      // The log has a hole after this entry, so it cannot be continued from here.
      if (fromIndex < compactedIndex) return [];
      entries.push(...this.inMemory(fromIndex + 1, maxBytes));
    }
    return entries.map(withoutToken);
  }

  private inMemory(fromIndex: number, maxBytes: number): Entry[] {
    const { appliedIndex } = this.member.state;
    if (fromIndex >= this.memory.firstIndex)
      return this.memory.slice(fromIndex - 1, appliedIndex, maxBytes);
    throw new StatusError(GrpcStatus.Unavailable, 'the log is being updated; try again');
  }

  private async inFiles(fromIndex: number, index: number, maxBytes: number): Promise<Entry[]> {
    const term = this.memory.term(index) ?? 0;
    try {
      return await this.files.read(fromIndex, { index, term }, maxBytes);
    } catch (error) {
      if (!(error instanceof WalCorruptError)) throw error;
      this.member.logger.warn('failed to read the log for the archive', { error: error.message });
      return [];
    }
  }
}

/**
 * A simple token is the secret in a login's entry and that entry's index. A login without the
 * secret is replayed without a token.
 */
function withoutToken(entry: Entry): Entry {
  const tag = entry.data[0];
  if (entry.type !== EntryType.EntryNormal || tag === undefined || KEY_REQUEST_TAGS.has(tag)) {
    return entry;
  }
  const request = entryRequest(entry.data);
  if (request.authenticate === undefined) return entry;
  request.authenticate = { ...request.authenticate, simpleToken: '', password: '' };
  return { ...entry, data: encode(InternalRaftRequest, request) };
}
