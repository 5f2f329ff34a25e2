// Prints the plan and the outcome of a restore, and prompts for its confirmation.
import { heldBy } from '../../backup/index.ts';
import { bytesFromLatin1, durationText, messageOf } from '../../base/index.ts';
import { PLAN_FORMAT_VARIABLE, planLine } from '../../kubernetes/plan-line.ts';
import type { Operator, Outcome, Plan } from '../../recovery/index.ts';
import { displayed } from '../backup/archive-flags.ts';
import { ExitError, UsageError } from '../../terminal/errors.ts';
import type { Flags } from '../../terminal/flags.ts';
import { counter, note } from '../../terminal/progress.ts';
import { lostPlanText, newClusterPlanText, planText } from './plan-text.ts';
import { countText, pointName, rowsText, selectionFlags, stateRows } from './point-text.ts';
import { prefixPlanText } from './prefix-text.ts';
import { wasIgnored } from '../../platform/process/signals.ts';
import { promptLine } from '../../terminal/password.ts';

const EXIT_SIGINT = 130;
/** npm forwards the Ctrl-C that the terminal already delivered. */
const SIGNAL_ECHO_MS = 1000;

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
    confirm: (cluster) => isConfirmed(cluster, flags.text('yes')),
    note,
    interruptible,
    onKeysWritten: counter('restored keys'),
  };
}

async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  let firstMs: number | undefined;
  const interrupt = (): void => {
    firstMs ??= Date.now();
    if (Date.now() - firstMs > SIGNAL_ECHO_MS) process.exit(EXIT_SIGINT);
    controller.abort(new Error('the restore was interrupted'));
  };
  if (!wasIgnored('SIGINT')) process.on('SIGINT', interrupt);
  try {
    return await work(controller.signal);
  } catch (error) {
    throw controller.signal.aborted ? new ExitError(EXIT_SIGINT, messageOf(error)) : error;
  } finally {
    if (!controller.signal.aborted) process.off('SIGINT', interrupt);
  }
}

function textOf(plan: Plan & { now: Date }, flags: Flags): string {
  const undo = flags.bool('secondary') ? '--undo --secondary' : '--undo';
  if (plan.kind === 'in-place') return planText(plan.plan, plan, plan.safety, undo);
  if (plan.kind === 'lost-cluster') return lostPlanText(plan);
  if (plan.kind === 'prefix') return prefixPlanText(plan, flags.bool('plan'));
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
      const { point, state, revision, dataDirs } = outcome;
      if (state !== undefined) print(rowsText(stateRows({ point, state, now: new Date() })));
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

/** @throws UsageError if there is no terminal, or --yes names another cluster */
async function isConfirmed(cluster: string, yes: string): Promise<boolean> {
  if (yes !== '') {
    if (yes === cluster) return true;
    throw new UsageError(
      `--yes=${yes} does not match the cluster name ${cluster}; nothing was changed`,
    );
  }
  const typed = await promptLine(`Type the cluster name (${cluster}) to restore: `);
  if (typed !== undefined) return typed === cluster;
  throw new UsageError(
    `cannot prompt for confirmation without a terminal: confirm with --yes=${cluster}`,
  );
}
