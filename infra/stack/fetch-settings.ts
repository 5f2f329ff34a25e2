// `npm run settings [STACK]`: writes the settings of a stack's last successful update to its settings
// file. `pulumi config refresh` takes those of the last update, even if it was rejected.
import { spawnSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { parse, stringify } from 'yaml';
import { messageOf } from '../../node/src/base/index.ts';

/** From `pulumi stack history --json`. */
interface Update {
  readonly kind: string;
  readonly result: string;
  readonly startTime: string;
  readonly config: Record<string, { value?: string; objectValue?: unknown; secret: boolean }>;
}

function pulumi(args: readonly string[], input = ''): string {
  const options = { input, encoding: 'utf8', maxBuffer: Infinity } as const;
  const { status, stdout, stderr, error } = spawnSync('pulumi', args, options);
  if (status !== 0) throw new Error(`pulumi ${args.join(' ')}: ${error?.message ?? stderr.trim()}`);
  return stdout;
}

function lastSuccess(stack: string, ...flags: string[]): Update {
  for (let page = 1; ; page++) {
    const args = ['stack', 'history', '--json', `--stack=${stack}`, `--page=${page}`, ...flags];
    const updates = JSON.parse(pulumi(args)) as Update[];
    if (updates.length === 0) throw new Error(`the stack ${stack} has no successful update`);
    const found = updates.find(({ kind, result }) => kind === 'update' && result === 'succeeded');
    if (found !== undefined) return found;
  }
}

/** Moves each string into `secrets`, by its path. The history does not show which of them were secret. */
function withoutStrings(value: unknown, path: string, secrets: Map<string, string>): unknown {
  if (typeof value === 'string') {
    secrets.set(path, value);
    return '';
  }
  if (typeof value !== 'object' || value === null) return value;
  const inner = (each: unknown, key: string | number) =>
    withoutStrings(each, `${path}[${JSON.stringify(key)}]`, secrets);
  if (Array.isArray(value)) return value.map(inner);
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, inner(each, key)]));
}

function fetchSettings(stack: string): void {
  let update = lastSuccess(stack);
  // Only then is the passphrase needed.
  if (Object.values(update.config).some(({ secret }) => secret))
    update = lastSuccess(stack, '--show-secrets');
  const secrets = new Map<string, string>();
  const entries = Object.entries(update.config).map(
    ([key, { value, objectValue = value, secret }]) =>
      [key, secret ? withoutStrings(objectValue, key, secrets) : objectValue] as const,
  );

  const base = `Pulumi.${stack.split('/').at(-1)}`;
  const [file, draft, copy] = [`${base}.yaml`, `${base}.draft.yaml`, `${base}.${Date.now()}.yaml`];
  const previous = existsSync(file) ? (parse(readFileSync(file, 'utf8')) as object) : undefined;
  try {
    writeFileSync(draft, stringify({ ...previous, config: Object.fromEntries(entries) }));
    for (const [path, secret] of secrets)
      pulumi(
        ['config', 'set', '--secret', '--path', path, `--stack=${stack}`, `--config-file=${draft}`],
        `${secret}\n`,
      );
    if (previous !== undefined) copyFileSync(file, copy);
    renameSync(draft, file);
  } finally {
    rmSync(draft, { force: true });
  }
  console.log(`${file} now has the settings of the successful update at ${update.startTime}.`);
  if (previous !== undefined) console.log(`The previous file is kept as ${copy}.`);
}

try {
  fetchSettings(process.argv[2] ?? pulumi(['stack', '--show-name']).trim());
} catch (error) {
  console.error(`Cannot fetch the settings: ${messageOf(error)}`);
  process.exitCode = 1;
}
