// A scenario creates a situation, has a reader follow blocks of the manual, and checks the data.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BINARY } from '../support/binary.ts';
import { commandsOf, hasTerminal, runInTerminal, withValues } from '../support/manual.ts';
import { oracle } from '../support/oracle.ts';
import { cacheDirectory } from '../support/paths.ts';
import { Running, type Shell } from '../support/shell.ts';
import { NOT_RUN_LINES } from './not-run.ts';

export const WAIT_MS = 240_000;

export interface Scenario {
  readonly title: string;
  /**
   * By page: the anchors of the blocks that it runs, with `/2` for the second block under a
   * heading.
   */
  readonly blocks: Readonly<Record<string, readonly string[]>>;
  /** From test/conformance/build-oracles.sh. */
  readonly programs?: readonly string[];
  readonly run: (reader: Reader) => Promise<void>;
}

export const idsOf = ({ blocks }: Pick<Scenario, 'blocks'>): string[] =>
  Object.entries(blocks).flatMap(([page, anchors]) => anchors.map((one) => `${page}#${one}`));

/** Why the scenario cannot run on this machine. */
export function obstacleOf({ programs = [] }: Scenario): string | undefined {
  if (!hasTerminal()) return 'it requires script from util-linux';
  const missing = programs.filter((name) => oracle(name) === undefined).join(' ');
  return missing === '' ? undefined : `run test/conformance/build-oracles.sh ${missing}`;
}

/** @throws Error if a command or a check fails, or one of the scenario's blocks was not run */
export async function play(scenario: Scenario): Promise<void> {
  await using reader = new Reader(idsOf(scenario));
  await scenario.run(reader);
  assert.deepEqual([...reader.unread], [], 'the scenario lists blocks that it did not run');
}

/** One terminal in an empty directory. Variables last from one block to the next. */
export class Reader extends AsyncDisposableStack {
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-manual-'));
  /** Replacements for the addresses, paths, names and times of the examples. */
  readonly values: Record<string, string> = {};
  readonly env: NodeJS.ProcessEnv;
  readonly unread: Set<string>;
  readonly #ids: readonly string[];

  constructor(ids: readonly string[]) {
    super();
    this.#ids = ids;
    this.unread = new Set(ids);
    this.defer(() => rmSync(this.directory, { recursive: true, force: true }));
    const bin = this.path('node_modules/.bin');
    mkdirSync(bin, { recursive: true });
    symlinkSync(BINARY, join(bin, 'binnacle'));
    writeFileSync(this.path('.variables'), '');
    // Offline, so that npx cannot run a package of the same name from a registry.
    const path = `${bin}:${join(cacheDirectory, 'bin')}:${process.env['PATH']}`;
    this.env = { ...process.env, PATH: path, npm_config_offline: 'true' };
  }

  path(name: string): string {
    return join(this.directory, name);
  }

  /** The commands of one of the scenario's blocks, by its anchor. */
  take(anchor: string): string {
    const [id, other] = this.#ids.filter((one) => one.endsWith(`#${anchor}`));
    assert.ok(id !== undefined && other === undefined, `the scenario must list ${anchor} once`);
    this.unread.delete(id);
    const lines = commandsOf(id).trimEnd().split('\n');
    const runnable = lines.filter((line) => !NOT_RUN_LINES.some(([pattern]) => pattern.test(line)));
    assert.notEqual(runnable.length, 0, `no line of ${id} can run`);
    return withValues(runnable.join('\n'), this.values);
  }

  /**
   * Confirms each prompt, and returns the output.
   * @throws Error with the output if a command fails
   */
  follow(anchor: string): Promise<string> {
    return this.type(this.take(anchor));
  }

  /** For a block whose last command keeps running. */
  start(anchor: string): Running {
    return this.use(new Running(`exec >&2\n. ./.variables\n${this.take(anchor)}`, this.#shell));
  }

  /** For steps that the page gives in prose, and for checks. */
  async type(commands: string): Promise<string> {
    const keep = `export -p | grep -vxFf <(echo "$inherited") >'${this.path('.variables')}' || true`;
    const script = ['inherited=$(export -p)', 'set -a', '. ./.variables', commands, keep];
    return (await runInTerminal(script.join('\n'), this.#shell)).trim();
  }

  get #shell(): Shell {
    return { cwd: this.directory, env: this.env };
  }
}

/** The last backup that a command has printed. */
export function backupNameIn(output: string): string {
  const name = output.match(/\d{8}T\d{6}Z-[0-9a-f]{6}/g)?.at(-1);
  assert.ok(name, `no backup is named in:\n${output}`);
  return name;
}
