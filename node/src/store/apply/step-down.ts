// The entry with which a cluster stops serving for good. Every request after it that could change
// the data is rejected when it is applied, so no election or restart can acknowledge another write.
// It has the form of a timestamp entry, which a client cannot forge (timestamp-entry.ts).
import { textFromUtf8, utf8FromText, type StepDown } from '../../foundation/base/index.ts';
import type { RecordBucket } from '../storage/index.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { AlarmRequest } from '../../foundation/wire/gen/rpc.ts';
import { admitOlderServers, fenceOlderServers } from './storage-version.ts';

const PREFIX = 'binnacle-step-down ';
const STEP_DOWN_KEY = utf8FromText('binnacleStepDown');

/** The request to propose, and the user name to propose it under. */
export function stepDownRequest(stepDown: StepDown): {
  request: Partial<InternalRaftRequest>;
  username: string;
} {
  return {
    request: { id: 1n, alarm: AlarmRequest.create() },
    username: PREFIX + JSON.stringify(stepDown),
  };
}

export class StepDownState {
  /** Undefined while the cluster serves. */
  current: StepDown | undefined;
  private readonly meta: RecordBucket;

  constructor(meta: RecordBucket) {
    this.meta = meta;
    const stored = meta.get(STEP_DOWN_KEY);
    this.current = stored && parse(textFromUtf8(stored) ?? '');
  }

  /** Members still announce themselves, and the archiver still logs in and gets timestamps. */
  forbids({ alarm, clusterMemberAttrSet, authenticate }: InternalRaftRequest): boolean {
    return (
      this.current !== undefined && (alarm ?? clusterMemberAttrSet ?? authenticate) === undefined
    );
  }

  /** Only the first step-down counts. */
  observe({ id, header }: InternalRaftRequest): void {
    if (id === 0n || this.current !== undefined || !header?.username.startsWith(PREFIX)) return;
    const text = header.username.slice(PREFIX.length);
    this.current = parse(text);
    this.meta.put(STEP_DOWN_KEY, utf8FromText(text));
    fenceOlderServers(this.meta);
  }
}

/** For a database that starts a new cluster. */
export function clearStepDown(meta: RecordBucket): void {
  meta.delete(STEP_DOWN_KEY);
  admitOlderServers(meta);
}

/** Only stepDownRequest writes this text. */
const parse = (text: string): StepDown => JSON.parse(text) as StepDown;
