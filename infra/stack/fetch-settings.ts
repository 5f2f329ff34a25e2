// `npm run settings [STACK]`: writes the settings of a stack's last successful update to its
// settings file. `pulumi config refresh` takes those of the last update, even if it was rejected.
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { messageOf } from '../../node/src/foundation/base/index.ts';

/** From `pulumi stack history --json`. */
interface Update {
  readonly kind: string;
  readonly result: string;
  readonly startTime: string;
  readonly config: Record<string, { value?: string; objectValue?: unknown; secret: boolean }>;
}

function pulumi(args: readonly string[]): string {
  const options = { encoding: 'utf8', maxBuffer: Infinity } as const;
  const { status, stdout, stderr, error } = spawnSync('pulumi', args, options);
  if (status !== 0) throw new Error(`pulumi ${args.join(' ')}: ${error?.message ?? stderr.trim()}`);
  return stdout;
}

function lastSuccess(stack: string): Update & { readonly isLatest: boolean } {
  for (let page = 1; ; page++) {
    const args = ['stack', 'history', '--json', `--stack=${stack}`, `--page=${page}`];
    const updates = JSON.parse(pulumi(args)) as Update[];
    if (updates.length === 0) throw new Error(`the stack ${stack} has no successful update`);
    const found = updates.find(({ kind, result }) => kind === 'update' && result === 'succeeded');
    if (found !== undefined) return { ...found, isLatest: page === 1 && found === updates[0] };
  }
}

function fetchSettings(stack: string): void {
  const { config, startTime, isLatest } = lastSuccess(stack);
  const base = `Pulumi.${stack.split('/').at(-1)}`;
  const file = `${base}.yaml`;
  const copy = `${base}.${Date.now()}.yaml`;
  const secrets = Object.keys(config).filter((key) => config[key]!.secret);
  // A later update may have replaced the key that decrypts them.
  if (secrets.length > 0 && !isLatest)
    throw new Error(
      `Pulumi returns secrets (${secrets.join(', ')}) only for the stack's last operation, which was not a successful update. Copy ${file} from the clone that deployed it.`,
    );
  const previous = existsSync(file) ? (parse(readFileSync(file, 'utf8')) as object) : undefined;
  if (previous !== undefined) copyFileSync(file, copy);
  const values = Object.entries(config).map(
    ([key, { value, objectValue = value }]) => [key, objectValue] as const,
  );
  if (secrets.length > 0) pulumi(['config', 'refresh', '--force', `--stack=${stack}`]);
  else writeFileSync(file, stringify({ ...previous, config: Object.fromEntries(values) }));
  process.stdout.write(`${file} now has the settings of the successful update at ${startTime}.\n`);
  if (previous !== undefined) process.stdout.write(`The previous file is kept as ${copy}.\n`);
}

try {
  fetchSettings(process.argv[2] ?? pulumi(['stack', '--show-name']).trim());
} catch (error) {
  console.error(`Cannot fetch the settings: ${messageOf(error)}`);
  process.exitCode = 1;
}
