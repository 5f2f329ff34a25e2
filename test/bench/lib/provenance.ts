/** What a run measured and where, and whether it may replace or continue the stored results. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpus, release, totalmem } from 'node:os';
import { apiServerVersion } from '../apiserver/api-server.ts';
import { oracle, repositoryDirectory, serverBinary } from '../../support/paths.ts';
import type { Options } from './options.ts';
import type { Results } from './results.ts';

export interface Provenance {
  readonly commit: string;
  /** Files that differed from the commit. */
  readonly uncommitted: readonly string[];
  readonly date: string;
  readonly machine: string;
  readonly versions: Readonly<
    Record<'binnacle' | 'node' | 'etcd', string> & { kubernetes?: string }
  >;
  readonly scale: number;
}

/** The run itself changes these. */
const OUTPUT = /^(README\.md$|test\/bench\/results\/)/;

const NOT_MEASURED = /(\.md|\.test\.ts)$|^(\.ci|\.github|test)\//;

const output = (command: string, ...args: string[]): string =>
  execFileSync(command, args, { cwd: repositoryDirectory, encoding: 'utf8' });

export function currentProvenance(scale: number): Provenance {
  const version = (binary: string, name: string): string => {
    const found = new RegExp(`^${name} Version: v?(\\S+)`, 'm').exec(output(binary, '--version'));
    if (found?.[1] === undefined) throw new Error(`${binary} does not report a ${name} version`);
    return found[1];
  };
  const changed = output('git', 'status', '--porcelain', '--no-renames').split('\n');
  const gib = Math.round(totalmem() / 2 ** 30);
  return {
    commit: output('git', 'rev-parse', '--short=12', 'HEAD').trim(),
    uncommitted: changed.map((line) => line.slice(3)).filter((path) => path && !OUTPUT.test(path)),
    date: new Date().toISOString().slice(0, 10),
    machine: `${cpus().length} cores (${cpus()[0]?.model.trim()}), ${gib} GiB of memory, Linux ${release()}`,
    versions: {
      binnacle: version(serverBinary, 'Binnacle'),
      node: version(serverBinary, 'Node'),
      etcd: version(oracle('etcd'), 'etcd'),
      kubernetes: apiServerVersion(),
    },
    scale,
  };
}

/** Whether the product is the same as in that commit, so that a run can resume. */
export function isSameCode(commit: string, directory = repositoryDirectory): boolean {
  const args = ['diff', '--name-only', '--no-renames', commit, 'HEAD', '--'];
  const { status, stdout } = spawnSync('git', args, { cwd: directory, encoding: 'utf8' });
  return status === 0 && stdout.split('\n').every((path) => path === '' || NOT_MEASURED.test(path));
}

function checkCommitted(now: Provenance, options: Pick<Options, 'allowsDirty'>): void {
  if (now.uncommitted.length > 0 && !options.allowsDirty) {
    const files = now.uncommitted.join(', ');
    throw new Error(`there are uncommitted changes in ${files}. Commit them, or use --allow-dirty`);
  }
}

/**
 * Returns the results that a run starts with.
 * @throws Error if the run would mix different code or machines, or discard results by accident
 */
export function startingResults(
  now: Provenance,
  stored: Results,
  options: Pick<Options, 'allowsDirty' | 'shouldResume' | 'shouldRestart'>,
): Results {
  checkCommitted(now, options);
  const difference = (['commit', 'scale', 'machine'] as const).find(
    (name) => now[name] !== stored[name],
  );
  if (!options.shouldResume) {
    if (difference !== undefined || options.shouldRestart) return { ...now, rows: [] };
    throw new Error('this commit already has results. Use --resume, or --restart to discard them');
  }
  if (difference !== undefined) {
    const values = `${stored[difference]}, not ${now[difference]}`;
    throw new Error(`cannot resume: the ${difference} of the stored results is ${values}`);
  }
  return { ...stored, uncommitted: [...new Set([...stored.uncommitted, ...now.uncommitted])] };
}
