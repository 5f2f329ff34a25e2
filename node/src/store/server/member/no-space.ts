// Raises the NOSPACE alarm when a member's database or memory is full.
import type { Logger, MemberId } from '../../../foundation/base/index.ts';
import { AlarmAction, AlarmRequest, AlarmType } from '../../../foundation/wire/gen/rpc.ts';
import type { Proposer } from './proposer.ts';
import type { StateMachine } from './state-machine.ts';

/** Resolves once the alarm is raised or the proposal has failed. */
export async function raiseNoSpace(
  member: {
    readonly localId: MemberId;
    readonly logger: Logger;
    readonly propose: Proposer['propose'];
  },
  { alarms, quota }: Pick<StateMachine, 'alarms' | 'quota'>,
  exhausted: 'quota' | 'memory',
): Promise<void> {
  if (alarms.has(AlarmType.NOSPACE)) return;
  if (exhausted === 'memory')
    member.logger.error(
      'out of memory while other members accept writes; raising the NOSPACE alarm. Give this member as much memory as the others',
    );
  else
    member.logger.warn('a request would exceed the storage quota; raising NOSPACE', {
      'quota-size-bytes': quota.limitBytes,
    });
  const alarm = AlarmRequest.create({
    action: AlarmAction.ACTIVATE,
    memberId: member.localId,
    alarm: AlarmType.NOSPACE,
  });
  try {
    await member.propose({ alarm });
  } catch (error) {
    member.logger.warn('failed to raise the NOSPACE alarm', { error: String(error) });
  }
}
