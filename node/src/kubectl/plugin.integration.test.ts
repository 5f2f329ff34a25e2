// Tests `kubectl binnacle` with a fake kubectl that records its calls.
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { runPlugin } from './plugin.ts';

const MAIN = join(import.meta.dirname, '../cli/main.ts');

let directory: string;
let told = '';

/** @param names of the clusters in each namespace */
function standIn(names: readonly string[]): void {
  const sets = JSON.stringify({ items: names.map((name) => ({ metadata: { name } })) });
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
  const pods = [{ metadata: { name: 'a-0' } }, { metadata: { name: 'a-1' }, status: ready }];
  const path = join(directory, 'kubectl');
  writeFileSync(
    path,
    `#!/bin/sh
echo "$*" >> '${directory}/log'
case "$*" in
*"config view"*) printf shop ;;
*"get statefulsets"*) echo '${sets}' ;;
*"get pods"*) echo '${JSON.stringify({ items: pods })}' ;;
*exec*console*) echo 'Binnacle console: http://127.0.0.1:4567/token/'; cat; echo over >> '${directory}/log' ;;
*exec*hidden-arguments*)
  while [ "$1" != -- ]; do shift; done; shift 2
  exec '${process.execPath}' '${MAIN}' "$@" >> '${directory}/output' 2>&1 ;;
*exec*) exit 3 ;;
*port-forward*) echo 'Forwarding from 127.0.0.1:4567'; exec sleep 60 ;;
esac
`,
  );
  chmodSync(path, 0o755);
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-plugin-'));
  vi.stubEnv('PATH', `${directory}:${process.env['PATH']}`);
  told = '';
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    told += String(text);
    return true;
  });
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  process.exitCode = undefined;
  rmSync(directory, { recursive: true });
});

const lastCall = (): string =>
  readFileSync(join(directory, 'log'), 'utf8').trim().split('\n').at(-1)!;

test('ctl runs in a ready member pod with all its flags, and returns its exit status', async () => {
  standIn(['a']);
  await runPlugin(['ctl', 'get', 'x', '--prefix', '-n', 'db', '-o', 'json', '--', '-n']);
  expect(lastCall()).toMatch(
    /^-n db exec -it? a-1 -c binnacle -- binnacle ctl get x --prefix -o json -- -n$/,
  );
  expect(process.exitCode).toBe(3);
});

test('a password reaches the command in the pod, but not the arguments of kubectl', async () => {
  standIn(['a']);
  // The command repeats an unknown flag, which shows that it has arrived.
  await runPlugin(['ctl', '--user', 'root:s3cret', 'get', 'x', '--user=a:s3cret', '--my-token=b']);
  expect(readFileSync(join(directory, 'log'), 'utf8')).not.toMatch(/s3cret|my-token/);
  const [, id] = /hidden-arguments (\S+) ctl --user \(hidden\) get x/.exec(lastCall()) ?? [];
  expect(id).toHaveLength(36);
  expect(readFileSync(join(directory, 'output'), 'utf8')).toContain('my-token');
  expect(existsSync(`/dev/shm/binnacle-hidden-arguments-${id}`)).toBe(false);
});

test("the namespace is that of the kubeconfig's context", async () => {
  standIn(['a']);
  await runPlugin(['--context', 'east', 'doctor', '--skip-hash']);
  expect(lastCall()).toMatch(/^--context east -n shop exec .* binnacle doctor --skip-hash$/);
});

test('a name is required when there are several clusters', async () => {
  standIn(['a', 'b']);
  await runPlugin(['ctl', 'get', 'x']);
  expect(told).toContain('several clusters: a, b. Choose one with --cluster-name');
  await runPlugin(['ctl', 'get', 'x', '--cluster-name', 'b']);
  expect(lastCall()).toContain('exec');
});

test('the error names the namespace when there is no cluster', async () => {
  standIn([]);
  await runPlugin(['status']);
  expect([told, process.exitCode]).toEqual([
    'Error: There is no Binnacle cluster in namespace shop: select another namespace with -n\n',
    1,
  ]);
});

test('the console runs in a member pod behind a port-forward until it is stopped', async () => {
  standIn(['a']);
  const shown: string[] = [];
  vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
    shown.push(String(text));
    if (String(text).includes('Ctrl-C')) process.emit('SIGINT');
    return true;
  });
  await runPlugin(['console', '--port', '4567', '--write']);
  expect(shown.join('')).toContain('http://127.0.0.1:4567/token/');
  expect(process.exitCode).toBe(0);
  const calls = readFileSync(join(directory, 'log'), 'utf8');
  expect(calls).toContain('port-forward pod/a-1 4567:4567 --address=127.0.0.1');
  expect(calls).toMatch(/exec -i a-1 .* binnacle console --port=4567 --until-input-ends --write/);
});
