// A reconciler status for tests.
import {
  CONDITION_TYPES,
  type ConditionReason,
  type ConditionType,
  type ReconcilerStatus,
} from '../reconciler-status.ts';

const TIME = '2026-01-01T00:00:00.000Z';

/** The other conditions are up to date. */
export const testStatus = (
  open: Partial<Record<ConditionType, [ConditionReason, string]>> = {},
): ReconcilerStatus => ({
  reconciler: 'pod',
  observedConfiguration: 'c0ffee',
  observedRequest: 1,
  lastProbeTime: TIME,
  conditions: CONDITION_TYPES.map((type) => {
    const [reason, message] = open[type] ?? ['UpToDate', ''];
    return {
      type,
      status: open[type] ? 'False' : 'True',
      reason,
      message,
      lastTransitionTime: TIME,
    };
  }),
});
