// `binnacle backup import`: writes the keys of a file to the running cluster, after a plan.
import { GrpcStatus, isEtcdError } from '../../../foundation/base/errors.ts';
import { statusOf } from '../../../foundation/client/errors.ts';
import type { Client } from '../../../foundation/client/index.ts';
import { plainMessageOf } from '../../../foundation/client/plain-message.ts';
import { openClient } from '../../../operations/cluster-access/index.ts';
import { ImportError, runImport, type ImportOptions } from '../../key-import/index.ts';
import { rejectFlags } from '../../terminal/arguments.ts';
import { YES, checkYes, isConfirmed } from '../../terminal/confirmation.ts';
import { InputError, UsageError } from '../../terminal/errors.ts';
import { boolFlag, textFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { interruptible } from '../../terminal/interruptible.ts';
import { formatOf } from '../../terminal/output.ts';
import { counter, eraseProgress, note } from '../../terminal/progress.ts';
import { jsonText } from '../../../foundation/wire/json/go-json.ts';
import { countText } from '../restore/point-text.ts';
import { accessOf, kitFile } from './cluster.ts';
import { PLAN, SECONDARY } from '../../terminal/job-flags.ts';
import { openSource, type ImportSource } from './import-source.ts';
import { CONFLICT_CHOICE, Tally, planText, resultText, type Policy } from './import-text.ts';
import { ReplacedValues } from './replaced-values.ts';

const CONFLICT_POLICIES = ['keep', 'overwrite'] as const;
const LEASE_POLICIES = ['skip', 'detach'] as const;

export const IMPORT_FLAGS: readonly FlagSpec[] = [
  PLAN,
  YES,
  {
    ...textFlag(
      'on-conflict',
      '',
      'What to do with keys that exist with another value: keep leaves them, and overwrite replaces their values. Required if there are such keys.',
    ),
    choices: CONFLICT_POLICIES,
  },
  {
    ...textFlag(
      'expired-leases',
      'skip',
      'What to do with new keys whose lease no longer exists: skip leaves the keys out, and detach imports them without a lease.',
    ),
    choices: LEASE_POLICIES,
  },
  textFlag(
    'replaced-file',
    '',
    'New file in which the replaced values are saved first. Defaults to replaced-TIME.ndjson in the current directory.',
  ),
  boolFlag('no-safety-backup', 'Do not save the values that are replaced.'),
  boolFlag(
    'allow-empty-values',
    'Accept output of etcdctl in which no key has a value. It looks the same as that of --keys-only.',
  ),
];

export async function runImportCommand(
  [path = '']: readonly string[],
  flags: Flags,
): Promise<void> {
  checkPath(path);
  rejectFlags(flags, [SECONDARY.name], 'on an import, which reads no backup');
  const policy = policyOf(flags);
  const options = {
    keepsExisting: policy.onConflict === 'keep',
    keepsExpired: policy.expiredLeases === 'detach',
    allowsEmptyValues: flags.bool('allow-empty-values'),
  };
  const isJson = formatOf(flags) === 'json';
  const access = await accessOf(flags, await kitFile());
  checkYes(access.name, flags.text('yes'));
  await using source = await openSource(path);
  using client = openClient(access);
  const print = (text: string, { totals }: Tally): void =>
    void process.stdout.write(isJson ? `${jsonText(totals)}\n` : text);

  const plan = await preview(client, source, options);
  const text = planText(plan, policy, source.name, access.name);
  if (flags.bool('plan')) return print(text, plan);
  (isJson ? process.stderr : process.stdout).write(text);
  if (plan.written === 0) return print('There is nothing to import.\n', plan);
  if (plan.totals.replaced > 0 && policy.onConflict === undefined)
    throw new UsageError(
      `the cluster has another value for ${countText(plan.totals.replaced, 'key')}, and nothing was changed: ${CONFLICT_CHOICE}`,
    );
  if (!(await isConfirmed(access.name, flags.text('yes'), 'import'))) {
    process.exitCode = 1;
    return note('Nothing was changed.');
  }

  const saves = plan.totals.replaced > 0 && !flags.bool('no-safety-backup');
  await using saved = saves ? await ReplacedValues.create(flags.text('replaced-file')) : undefined;
  if (saved) note(`the replaced values are saved in ${saved.path}; import it to bring them back`);
  const beforeReplacing = saved?.save.bind(saved);
  const result = await write(client, source, { ...options, beforeReplacing }, plan);
  print(resultText(result, policy), result);
  const hasLateExpiry = !options.keepsExpired && result.totals.expired > plan.totals.expired;
  if (result.totals.changed > 0 || hasLateExpiry) process.exitCode = 1;
}

function checkPath(path: string): void {
  if (path === '') throw new UsageError('specify the file to import, or - for standard input');
  // `kubectl binnacle backup import` takes endpoints, and `backup export` a destination.
  if (/^\w+:\/\//.test(path))
    throw new UsageError(
      'the argument is a URL, but must be a file of keys: write one with `binnacle backup export`',
    );
}

function policyOf(flags: Flags): Policy {
  const isChosen = flags.isGiven('on-conflict');
  return {
    onConflict: isChosen ? flags.choice('on-conflict', CONFLICT_POLICIES) : undefined,
    expiredLeases: flags.choice('expired-leases', LEASE_POLICIES),
  };
}

type Options = Omit<ImportOptions, 'revision'>;

async function preview(client: Client, source: ImportSource, options: Options): Promise<Tally> {
  const plan = new Tally();
  const file = source.read(counter('checked bytes'));
  try {
    for await (const line of runImport(client, file, { ...options, revision: 0 })) plan.add(line);
    return plan;
  } catch (error) {
    throw failure(`nothing was imported from ${source.name}`, error);
  }
}

/** A signal takes effect between two batches, so that the reported number of keys is exact. */
function write(
  client: Client,
  source: ImportSource,
  options: Options,
  plan: Tally,
): Promise<Tally> {
  const result = new Tally();
  const showProgress = counter('imported keys');
  const lines = runImport(client, source.read(), { ...options, revision: plan.revision });
  return interruptible('it was interrupted', ['SIGINT', 'SIGTERM', 'SIGHUP'], async (signal) => {
    try {
      for await (const line of lines) {
        result.add(line);
        showProgress(line.read, plan.totals.read);
        if (line.read < plan.totals.read) signal.throwIfAborted();
      }
      return result;
    } catch (error) {
      // A transaction without a response may still have been applied.
      const isExact = error === signal.reason || error instanceof ImportError;
      const written = `${isExact ? '' : 'at least '}${countText(result.written, 'key')}`;
      const next = 'Run the same command again to import the rest.';
      throw failure(`the import stopped after writing ${written}`, error, next);
    }
  });
}

function failure(outcome: string, error: unknown, next?: string): Error {
  eraseProgress();
  if (error instanceof ImportError) {
    const message = `${outcome}. ${error.message} ${error.advice}`;
    return error.kind === 'file' ? new InputError(message) : new Error(message);
  }
  const sentences = [`${outcome}: ${plainMessageOf(error)}.`, adviceFor(error), next];
  return new Error(sentences.filter((text) => text !== undefined).join(' '), { cause: error });
}

function adviceFor(error: unknown): string | undefined {
  if (statusOf(error) === GrpcStatus.PermissionDenied)
    return 'The user needs read and write permission for every key in the file.';
  if (isEtcdError(error, 'UserEmpty')) return 'Set --user, or --cert and --key.';
  if (isEtcdError(error, 'NoSpace'))
    return 'Delete keys that you no longer need, or raise the quota.';
  return undefined;
}
