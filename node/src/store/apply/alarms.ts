// The cluster's alarms, stored in the `alarm` bucket (etcd: server/etcdserver/api/v3alarm).
import { EMPTY_BYTES, type MemberId } from '../../foundation/base/index.ts';
import { decode, encode } from '../../foundation/wire/index.ts';
import { AlarmMember, AlarmType } from '../../foundation/wire/gen/rpc.ts';
import type { RecordBucket } from '../storage/index.ts';
import type { BackendView } from './store-view.ts';

export class Alarms {
  private readonly bucket: RecordBucket;
  private readonly active: AlarmMember[] = [];

  constructor(backend: BackendView) {
    this.bucket = backend.bucket('alarm');
    this.bucket.forEach(EMPTY_BYTES, undefined, (key) => {
      this.active.push(decode(AlarmMember, key.slice()));
    });
  }

  /** Lists the alarms of one type, or all alarms for NONE. */
  list(type: number = AlarmType.NONE): AlarmMember[] {
    return this.active.filter((alarm) => type === AlarmType.NONE || alarm.alarm === type);
  }

  has(type: number): boolean {
    // Called for every request, so avoid allocating a closure.
    for (const alarm of this.active) if (alarm.alarm === type) return true;
    return false;
  }

  /** Returns the alarm, even if it was already active. */
  activate(memberId: MemberId, type: number): AlarmMember {
    const found = this.find(memberId, type);
    if (found !== undefined) return found;
    const alarm: AlarmMember = { memberId, alarm: type };
    this.active.push(alarm);
    this.bucket.put(encode(AlarmMember, alarm), EMPTY_BYTES);
    return alarm;
  }

  /** Returns the alarm, or undefined if it was not active. */
  deactivate(memberId: MemberId, type: number): AlarmMember | undefined {
    const found = this.find(memberId, type);
    if (found === undefined) return undefined;
    this.active.splice(this.active.indexOf(found), 1);
    this.bucket.delete(encode(AlarmMember, found));
    return found;
  }

  private find(memberId: MemberId, type: number): AlarmMember | undefined {
    return this.active.find((alarm) => alarm.memberId === memberId && alarm.alarm === type);
  }
}
