// A landmark is the index, term and checksum of a committed entry, kept after the log is compacted.
// A second history always begins with a new leader's first entry, so a few landmarks from the start
// of each term are enough to tell two histories apart.
import { crc32c, textFromUtf8 } from '../../../foundation/base/index.ts';
import {
  FIRST_ELECTED_TERM,
  excludeEachOther,
  type Conflict,
  type EntryId,
} from '../../raft/index.ts';
import type { Entry } from '../../../foundation/wire/gen/raft.ts';

/** Each term needs three landmarks. The list must fit into a peer response of 64 KiB. */
export const MAX_LANDMARKS = 1_200;

export interface Landmark extends EntryId {
  /** The checksum of the entry's data, if known. It is 0 for an empty entry. */
  readonly checksum?: number | undefined;
}

export function landmarkOf({ index, term, data }: Entry): Landmark {
  return { index, term, checksum: crc32c(0, data) };
}

/**
 * Adds the last entry before each new term, and the term's entries up to the first with content,
 * which holds a unique request ID. Returns the same list if there is nothing to add.
 * @param entries consecutive and committed
 */
export function withEntries(
  landmarks: readonly Landmark[],
  entries: readonly Entry[],
  log: { term(index: number): number | undefined },
): readonly Landmark[] {
  let list = landmarks;
  let newest = list.at(-1);
  const isSettled = (term?: number): boolean => term === newest?.term && newest?.checksum !== 0;
  if (entries.length === 0 || isSettled(entries.at(-1)?.term)) return list;
  for (let at = 0; at < entries.length; at++) {
    const entry = entries[at]!;
    const { index, term } = entry;
    if (isSettled(term) || term < FIRST_ELECTED_TERM || index <= (newest?.index ?? 0)) continue;
    const before = entries[at - 1]?.term ?? log.term(index - 1) ?? term;
    const isEnd = before < term && index - 1 > (newest?.index ?? 0);
    newest = landmarkOf(entry);
    const added = isEnd ? [{ index: index - 1, term: before }, newest] : [newest];
    list = [...list, ...added].slice(-MAX_LANDMARKS);
  }
  return list;
}

/** Both lists hold committed entries only. */
export function firstConflict(
  own: readonly Landmark[],
  others: readonly Landmark[],
): Conflict | undefined {
  for (const theirs of others) {
    const ours = own.find((one) => excludeEachOther(one, theirs) || differ(one, theirs));
    if (ours !== undefined) return { theirs, ours };
  }
  return undefined;
}

function differ(one: Landmark, other: Landmark): boolean {
  if (one.checksum === undefined || other.checksum === undefined) return false;
  return one.index === other.index && one.checksum !== other.checksum;
}

export function conflictText({ theirs, ours }: Conflict): string {
  if (theirs.index === 0 && ours.index === 0)
    return 'it started from other data, because the members were not all restored from the same snapshot';
  if (theirs.index === ours.index && theirs.term === ours.term)
    return `its ${entryText(theirs)} has other content than the one stored here`;
  return `it has ${entryText(theirs)}, but ${entryText(ours)} was committed here`;
}

export const entryText = ({ index, term }: EntryId): string => `entry ${index} of term ${term}`;

export function jsonFromLandmarks(landmarks: readonly Landmark[]): string {
  return JSON.stringify(
    landmarks.map(({ index, term, checksum }) =>
      checksum === undefined ? [index, term] : [index, term, checksum],
    ),
  );
}

/** @throws Error if the JSON is malformed */
export function landmarksFromJson(bytes: Uint8Array): Landmark[] {
  const rows: unknown = JSON.parse(textFromUtf8(bytes) ?? '');
  if (!Array.isArray(rows)) throw new Error('invalid landmarks: expected an array');
  return rows.map((row: unknown) => {
    const [index, term, checksum]: unknown[] = Array.isArray(row) ? row : [];
    if (!isCounter(index) || !isCounter(term) || !(checksum === undefined || isCounter(checksum)))
      throw new Error(`invalid landmark: ${JSON.stringify(row)}`);
    return { index, term, checksum };
  });
}

const isCounter = (value: unknown): value is number =>
  typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
