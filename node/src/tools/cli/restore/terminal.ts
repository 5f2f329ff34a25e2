// Prints the plan and the outcome of a restore, and prompts for its confirmation.
import { heldBy } from '../../../operations/backup/index.ts';
import { bytesFromLatin1, durationText } from '../../../foundation/base/index.ts';
import { PLAN_FORMAT_VARIABLE, planLine } from '../../../operations/kubernetes/plan-line.ts';
import type { Operator, Outcome, Plan } from '../../../operations/recovery/index.ts';
import { displayed } from '../backup/archive-flags.ts';
import { isConfirmed } from '../../terminal/confirmation.ts';
import type { Flags } from '../../terminal/flags.ts';
import { interruptible } from '../../terminal/interruptible.ts';
import { counter, note } from '../../terminal/progress.ts';
import { lostPlanText, newClusterPlanText, planText } from './plan-text.ts';
import { countText, pointName, rowsText, selectionFlags, stateRows } from './point-text.ts';
import { prefixPlanText } from './prefix-text.ts';

export function terminalOperator(flags: Flags): Operator {
  return {
    showPlan(plan) {
      const text = textOf({ ...plan, now: new Date() }, flags);
      if (process.env[PLAN_FORMAT_VARIABLE] === 'json') {
        const warnings = text.split('\n').filter((line) => line.startsWith('  warning '));
        process.stdout.write(planLine({ text, warnings, selection: selectionFlags(plan.point) }));
        return;
      }
      // Scripts read the result of a plain restore from standard output.
      const isResult = plan.kind !== 'new-cluster' || plan.hasArchive || flags.bool('plan');
      (isResult ? process.stdout : process.stderr).write(text);
    },
    confirm: (cluster) => isConfirmed(cluster, flags.text('yes'), 'restore'),
    note,
    interruptible: (work) => interruptible('the restore was interrupted', ['SIGINT'], work),
    onKeysWritten: counter('restored keys'),
  };
}

function textOf(plan: Plan & { now: Date }, flags: Flags): string {
  const undo = flags.bool('secondary') ? '--undo --secondary' : '--undo';
  if (plan.kind === 'in-place') return planText(plan.plan, plan, plan.safety, undo);
  if (plan.kind === 'lost-cluster') return lostPlanText(plan);
  if (plan.kind === 'prefix') return prefixPlanText(plan, flags.bool('plan'), undo);
  const directory = flags.text('data-dir');
  const isOneOfSeveral = flags.text('member') !== '';
  return newClusterPlanText(plan, { directory, isOneOfSeveral, bump: plan.bump });
}

/** Prints the outcome, and sets the exit status. */
export function printOutcome(outcome: Outcome): void {
  switch (outcome.kind) {
    case 'planned':
      return;
    case 'declined':
      process.exitCode = 1;
      return print('Nothing was changed.');
    case 'nothing-to-restore':
      return print('There is nothing to restore.');
    case 'in-place': {
      const { point, state, report, generation, advice } = outcome;
      return print(
        `Restored ${pointName(point, state)}: revision ${report.revision}, cluster ${report.clusterId}, generation ${generation}; the cluster responded ${durationText(report.pauseMs)} after the commit`,
        ...(advice === undefined ? [] : [advice]),
      );
    }
    case 'new-cluster': {
      const { point, state, auth, revision, dataDirs } = outcome;
      const rows = rowsText(stateRows({ point, state, auth, now: new Date() }));
      if (state !== undefined) print(rows);
      else if (auth?.isEnabled === true) note(rows);
      const { keys } = state ?? heldBy(point.backup);
      print(
        `Restored ${pointName(point, state)}: ${keys} keys, revision ${revision}`,
        ...[...dataDirs].map(([name, dataDir]) => `  ${name}: ${dataDir}`),
      );
      return note(
        'Start each member with its --name, its peer URL, and the directory above as --data-dir',
      );
    }
    case 'prefix': {
      const { written, deleted, skipped } = outcome.report;
      const deletions = deleted > 0 ? ` and deleted ${deleted}` : '';
      print(`Restored ${countText(written, 'key')}${deletions} from ${pointName(outcome.point)}`);
      for (const key of skipped)
        print(`  changed during the restore, left as it is: ${displayed(bytesFromLatin1(key))}`);
      if (skipped.length > 0 && outcome.policy.onConflict !== 'keep') process.exitCode = 1;
    }
  }
}

function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join('\n')}\n`);
}
