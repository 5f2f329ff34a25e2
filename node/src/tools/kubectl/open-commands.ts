// The `kubectl binnacle` commands that look inside a backup. They run on this machine. A point of the
// cluster's own destination is first downloaded through a pod, which has its volume and credentials.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { withTemporaryDirectory } from '../../foundation/platform/temporary-directory.ts';
import { UsageError } from '../terminal/errors.ts';
import { textFlag, type Flags } from '../terminal/flags.ts';
import { WRITE_OUT } from '../terminal/output.ts';
import {
  KEY_FILE,
  POINT_FLAGS,
  POINT_NAMES,
  SELECTION_FLAGS,
  TO_FLAGS,
  VALUES,
} from '../terminal/point-flags.ts';
import type { Command } from '../terminal/program.ts';
import { note } from '../terminal/progress.ts';
import { SECONDARY, givenFlags } from './backup-commands.ts';
import type { Target } from './cluster-operations.ts';
import { podTemplateOf } from './job-template.ts';
import { attach, requireSession } from './session/session.ts';
import { cronJobOf } from './task.ts';
import { TransferPod, waitingJob } from './transfer.ts';

type Find = () => Promise<Target>;

export const SOURCE_FLAGS = [...POINT_FLAGS, SECONDARY, KEY_FILE];
export const FROM = textFlag(
  'from',
  '',
  "Show this snapshot file, data directory or destination. For the cluster's own backups, use --latest, --name, --time or --revision instead.",
);
const DIFF_FLAGS = [...SELECTION_FLAGS, VALUES, WRITE_OUT];

export const openCommands = (find: Find): Command[] => [
  {
    name: 'backup open',
    parameters: '[source]',
    summary: 'Serve a backup read-only on this machine, for etcdctl and other tools',
    description: "Without a source, it opens a point of the cluster's own backups.",
    examples: ['kubectl binnacle backup open -n db --time 1h'],
    flags: SOURCE_FLAGS,
    run: ([given], flags) => showSource(find, given, flags, (source) => ['backup', 'open', source]),
  },
  {
    name: 'backup diff',
    parameters: '[source] [source]',
    summary: 'List the keys that differ between a backup and the cluster, or between two backups',
    examples: ['kubectl binnacle backup diff -n db --time 1h --prefix /config/ --values'],
    flags: [...SOURCE_FLAGS, ...TO_FLAGS, ...DIFF_FLAGS],
    run: (args, flags) => compare(find, args, flags),
  },
];

/** Runs a command of `binnacle` on one state. */
export async function showSource(
  find: Find,
  given: string | undefined,
  flags: Flags,
  commandFor: (source: string) => string[],
): Promise<void> {
  if (given === '') throw new UsageError('the source is empty: name it, or omit it');
  if (given !== undefined) {
    process.exitCode = await attach([...commandFor(given), ...givenFlags(flags, SOURCE_FLAGS)]);
    return;
  }
  await withDownloads(await find(), [flags], async ([point]) => {
    process.exitCode = await attach([...commandFor(point!.path), `--title=${point!.title}`]);
  });
}

async function compare(find: Find, args: readonly string[], flags: Flags): Promise<void> {
  const hasSecond = args.length > 1 || POINT_NAMES.some((name) => flags.isGiven(`to-${name}`));
  const run = async (words: readonly string[]): Promise<void> => {
    const command = ['backup', 'diff', ...words, ...givenFlags(flags, DIFF_FLAGS)];
    await using session = hasSecond ? undefined : await requireSession(await find());
    process.exitCode = await (session ? session.attach(command) : attach(command));
  };
  if (args.length > 0) return run([...args, ...givenFlags(flags, [...SOURCE_FLAGS, ...TO_FLAGS])]);
  const choices = hasSecond ? [flags, flags.withPrefixed('to-', POINT_NAMES)] : [flags];
  await withDownloads(await find(), choices, (points) => run(points.map(({ path }) => path)));
}

interface Download {
  readonly path: string;
  readonly title: string;
}

/** The data does not pass through the pod's log, which others may read. */
function withDownloads(
  { kubectl, name }: Target,
  choices: readonly Flags[],
  work: (points: Download[]) => Promise<void>,
): Promise<void> {
  const lines = choices.map((flags) => givenFlags(flags, [...POINT_FLAGS, SECONDARY]));
  return withTemporaryDirectory('binnacle-download-', async (directory) => {
    const template = await podTemplateOf(kubectl, name, cronJobOf({ args: lines[0]! }), note);
    const points: Download[] = [];
    {
      await using pod = await TransferPod.start(
        kubectl,
        waitingJob(template, `${name}-open`),
        note,
      );
      for (const [at, line] of lines.entries()) {
        const path = join(directory, `snapshot-${at + 1}`);
        const notes = await pod.runWithOutput(['backup', 'download', '--output=-', ...line], path);
        points.push({ path, title: /^wrote (.*)$/m.exec(notes)?.[1] ?? `a backup of ${name}` });
      }
    }
    await work(points);
  });
}

/** Saves a snapshot file or a data directory of this machine as a backup of the cluster. */
export async function importFile(target: Target, path: string, flags: Flags): Promise<void> {
  const { kubectl, name } = target;
  const own = givenFlags(flags, [SECONDARY]);
  await withTemporaryDirectory('binnacle-import-', async (directory) => {
    const file = join(directory, 'snapshot');
    const keys = givenFlags(flags, [KEY_FILE]);
    process.exitCode = await attach(['backup', 'download', path, `--output=${file}`, ...keys]);
    if (process.exitCode !== 0) return;
    const template = await podTemplateOf(kubectl, name, cronJobOf({ args: own }), note);
    await using pod = await TransferPod.start(
      kubectl,
      waitingJob(template, `${name}-import`),
      note,
    );
    const input = ['--snapshot-file=-', `--snapshot-bytes=${statSync(file).size}`];
    await pod.runWithInput(['backup', 'save', ...input, ...own], file);
  });
}
