/** The command line of `npm run bench`. */
import { parseArgs } from 'node:util';
import type { Workload } from './workload.ts';

export const USAGE = `npm run bench -- [OPTION...]

Without a selection, measures the published workloads, and writes test/bench/results and the
figures in README.md. The apiserver workloads run $KUBE_APISERVER, or kube-apiserver from PATH.

  --resume           measure only what the stored results lack, or what failed; --only limits that
                     further. Since their commit, only documentation and test/ may have changed.
                     After you change what a workload does, use --restart instead
  --restart          discard the results of this commit
  --allow-dirty      accept uncommitted changes, and list them in the results
  --minutes N        skip rounds that would end after N minutes (120; no limit for a selection).
                     The last 40% of that time are reserved for the large databases
  --rounds N         how often both servers are measured (3)
  --long-rounds N    the same for workloads that take minutes, such as failures (1)
  --scale X          multiply operations, durations and data sizes by X (1)

A selection from all workloads is only printed:

  --only NAME,…      workloads with one of these name prefixes or groups
  --members 1,3      clusters of this size
  --tls off,on       without TLS, with mutual TLS
  --clients 1,100    workloads with this many clients
  --failures         the failure table, or the rows that --only names. Requires root, gcc, strace
                     and iptables
  --short            the regression check: fails if CPU per request is higher than in a release
  --against COMMIT   with --short: compare with this commit instead. With --failures: print the
                     table with this commit in place of etcd

Other modes:

  --recovery         measure point-in-time recovery
  --report           regenerate results/latest.md and README.md from results/latest.json
  --list             print the names of the workloads`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const FLAGS = {
  failures: flag,
  resume: flag,
  restart: flag,
  'allow-dirty': flag,
  minutes: text,
  rounds: text,
  'long-rounds': text,
  scale: text,
  only: text,
  members: text,
  tls: text,
  clients: text,
  short: flag,
  against: text,
  recovery: flag,
  report: flag,
  list: flag,
} as const;

const FULL_RUN_MINUTES = 120;

export type Options = ReturnType<typeof optionsOf>;

/** @throws Error with the usage if an argument is invalid */
export function parseOptions(args: readonly string[]): Options {
  try {
    return optionsOf(args);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n\n${USAGE}`, { cause: error });
  }
}

function optionsOf(args: readonly string[]) {
  const { values } = parseArgs({ args: [...args], options: FLAGS });
  const { only, members, tls, clients, short, against, resume, restart, minutes } = values;
  const filters = [resume ? undefined : only, members, tls, clients];
  const isSelection = short || values.failures || filters.some((each) => each !== undefined);
  if (resume && restart) throw new Error('--resume and --restart cannot be combined');
  if (resume && isSelection) throw new Error('--resume accepts no selection except --only');
  if (values.failures && short) throw new Error('--failures and --short cannot be combined');
  if (against !== undefined && !short && !values.failures)
    throw new Error('--against requires --short or --failures');
  if (short && (values.rounds ?? minutes) !== undefined)
    throw new Error('--short chooses its own rounds: omit --rounds and --minutes');
  const defaultMinutes = isSelection ? Infinity : FULL_RUN_MINUTES;
  return {
    isSelection,
    isFailuresOnly: values.failures,
    isShort: short,
    against,
    shouldResume: resume,
    shouldRestart: restart,
    allowsDirty: values['allow-dirty'],
    isRecovery: values.recovery,
    isReport: values.report,
    isList: values.list,
    minutes: minutes === undefined ? defaultMinutes : positive('--minutes', minutes),
    rounds: wholeNumber('--rounds', values.rounds ?? '3'),
    longRounds: wholeNumber('--long-rounds', values['long-rounds'] ?? '1'),
    scale: positive('--scale', values.scale ?? '1'),
    only: only?.split(',') ?? [],
    members: choices('--members', members, ['1', '3']).map(Number),
    tls: choices('--tls', tls, ['off', 'on']).map((word) => word === 'on'),
    clients: choices('--clients', clients, ['1', '100', '1000']).map(Number),
  };
}

/** @throws Error if no workload matches */
export function chosen(workloads: readonly Workload[], options: Options): Workload[] {
  const { only, members, tls, clients } = options;
  const unknown = only.find((name) => !workloads.some((workload) => isCalled(workload, name)));
  if (unknown !== undefined) {
    throw new Error(`--only ${unknown}: there is no such workload or group; --list prints all`);
  }
  const found = workloads.filter(
    (workload) =>
      (only.length === 0 || only.some((name) => isCalled(workload, name))) &&
      (members.length === 0 || members.includes(workload.members)) &&
      (tls.length === 0 || tls.includes(workload.tls)) &&
      (clients.length === 0 || clients.includes(workload.clients ?? 0)) &&
      (!options.isShort || workload.short),
  );
  if (found.length === 0)
    throw new Error('no workload is left of --only, --members, --tls, --clients and --short');
  return found;
}

function isCalled({ name, group }: Workload, wanted: string): boolean {
  return name === wanted || group === wanted || name.startsWith(`${wanted}-`);
}

function positive(name: string, word: string): number {
  const value = Number(word);
  if (value > 0 && Number.isFinite(value)) return value;
  throw new Error(`${name} must be over 0, not ${word}`);
}

function wholeNumber(name: string, word: string): number {
  const value = positive(name, word);
  if (!Number.isInteger(value)) throw new Error(`${name} must be a whole number, not ${word}`);
  return value;
}

function choices(name: string, list: string | undefined, allowed: readonly string[]): string[] {
  const words = list?.split(',') ?? [];
  const wrong = words.find((word) => !allowed.includes(word));
  if (wrong !== undefined) throw new Error(`${name} takes ${allowed.join(',')}, not ${wrong}`);
  return words;
}
