// Runs `npm run kit` as a process, with only selected programs on the PATH.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { planLine } from '../../node/src/kubernetes/plan-line.ts';
import { Programs } from './testing/programs.ts';

const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url));

let directory: string;
let config: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'binnacle-kit-'));
  config = join(directory, 'Pulumi.test.yaml');
  writeFileSync(config, 'config:\n  binnacle:namespace: store\n  binnacle:members: 3 # three\n');
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function kit(programs: Programs, args: readonly string[], more: Record<string, string> = {}) {
  const argv = [MAIN, ...args, '--target', 'kubernetes', '--config', config];
  const env = { ...programs.environment, ...more, NO_COLOR: '1' };
  return spawnSync(process.execPath, argv, { encoding: 'utf8', env, input: '' });
}

test('without Pulumi it prints the plan and installation advice, and changes nothing', () => {
  const programs = new Programs(directory, ['kubectl']);
  const before = readFileSync(config, 'utf8');
  const { status, stdout } = kit(programs, ['scale', '5', '--yes']);
  expect(status).toBe(2);
  expect(stdout).toContain('a new cluster of 5 members');
  expect(stdout).toContain('Pulumi is not on PATH. Install it');
  expect(stdout).toMatch(/Nothing was changed\.\n$/);
  expect(programs.objects).toEqual({});
  expect(readFileSync(config, 'utf8')).toBe(before);
});

test('it prints a plan without Pulumi or a reachable cluster', () => {
  for (const [names, reason] of [
    [[], 'kubectl is not on PATH'],
    [['kubectl'], 'connection refused'],
  ] as const) {
    rmSync(join(directory, 'bin'), { recursive: true, force: true });
    const { status, stdout } = kit(new Programs(directory, names), ['up'], { FAKE_DOWN: '1' });
    expect(status).toBe(2);
    expect(stdout).toContain(`which is unreachable (${reason})`);
    expect(stdout).toContain('a new cluster of 3 members');
  }
});

test('an unreachable cluster is an error if the command would change something', () => {
  const programs = new Programs(directory, ['kubectl', 'pulumi']);
  const { status, stderr } = kit(programs, ['up', '--yes'], { FAKE_DOWN: '1' });
  expect(status).toBe(1);
  expect(stderr).toContain('is unreachable: connection refused');
  expect(programs.calls).toEqual(['pulumi version', 'pulumi whoami --json --non-interactive']);
});

test('it runs Pulumi after the confirmation', () => {
  const programs = new Programs(directory, ['kubectl', 'pulumi', 'npm']);
  const calls = () => programs.calls.filter((call) => /^pulumi (?!version|whoami)/.test(call));
  const select = 'pulumi stack select --create test --cwd ';
  const asked = kit(programs, ['up']);
  expect(asked.status).toBe(1);
  expect(asked.stderr).toContain('without a terminal; add --yes');
  expect(kit(programs, ['up', '--plan', '--yes']).status).toBe(0);
  const preview =
    'pulumi preview --event-log events --stack test --cwd  --config-file Pulumi.test.yaml';
  expect(calls()).toEqual([select, preview, select, preview]);
  // Objects that Pulumi would make, so that there is something to wait for.
  expect(kit(programs, ['up', '--yes', '--engine', 'kubectl']).status).toBe(0);
  expect(kit(programs, ['scale', '5', '--yes', '--plan']).status).toBe(0);
  expect(programs.stackFile).toContain('members: 5 # three');
  expect(readFileSync(config, 'utf8')).toContain('members: 3 # three');
  const { stdout } = kit(programs, ['down', '--yes']);
  expect(calls().slice(6)).toEqual([
    select,
    'pulumi destroy --preview-only --stack test --cwd  --config-file Pulumi.test.yaml',
    'pulumi destroy --yes --skip-preview --stack test --cwd  --config-file Pulumi.test.yaml',
  ]);
  expect(stdout).toContain('The data was kept.');
});

test('Pulumi gets the file that the plan used, although it runs in another directory', () => {
  const programs = new Programs(directory, ['kubectl', 'pulumi', 'npm']);
  const args = ['--target', 'kubernetes', '--config', 'Pulumi.test.yaml'];
  const kitHere = (...more: string[]) =>
    spawnSync(process.execPath, [MAIN, ...more, ...args], {
      encoding: 'utf8',
      cwd: directory,
      input: '',
      env: { ...programs.environment, FAKE_WHOLE_PATHS: '1', NO_COLOR: '1' },
    });
  expect(kitHere('up', '--yes', '--engine', 'kubectl').status).toBe(0);
  kitHere('down', '--yes');
  expect(programs.calls.at(-1)).toContain(`--config-file ${config}`);
});

test('a file without Pulumi configuration is rejected before any change', () => {
  writeFileSync(config, 'members: 5\n');
  const programs = new Programs(directory, ['kubectl', 'pulumi', 'npm']);
  for (const command of ['up', 'down']) {
    const { status, stderr } = kit(programs, [command, '--yes']);
    expect(status).toBe(1);
    expect(stderr).toContain('Pulumi reads only keys under `config:`');
  }
  expect(programs.calls).toEqual([]);
  expect(kit(programs, ['up', '--yes', '--engine', 'kubectl']).status).toBe(0);
});

test('with kubectl only: up, up again, scale, rotate and down', () => {
  const programs = new Programs(directory, ['kubectl']);
  const run = (...args: string[]) => {
    const { status, stdout, stderr } = kit(programs, [...args, '--engine', 'kubectl', '--yes']);
    expect(stderr).toBe('');
    expect(status).toBe(0);
    return stdout;
  };
  expect(run('up')).toContain('namespace store created');
  expect(programs.objects['statefulset/binnacle']).toMatchObject({ spec: { replicas: 3 } });
  expect(run('up')).toContain('No changes: the cluster matches the configuration.');

  const scaled = run('scale', '5');
  expect(scaled).toContain('members: 3 → 5');
  expect(scaled).toContain('members: 5 of 5 ready · certificates and volumes: done');
  expect(scaled).toContain('~ statefulset/binnacle\n');
  expect(scaled).not.toContain('~ service/binnacle\n');
  expect(scaled).toMatch(/\+ Job binnacle-reconcile-\w+\n +- Job binnacle-reconcile-/);
  expect(readFileSync(config, 'utf8')).toContain('binnacle:members: 5 # three');
  const jobs = () => Object.keys(programs.objects).filter((key) => key.startsWith('job/'));
  expect(jobs()).toHaveLength(1);

  expect(run('rotate')).toContain('generation 1 → 2');
  expect(readFileSync(config, 'utf8')).toContain('caGeneration: 2');
  expect(run('rotate', '--leaf-only')).toContain('certificates: generation 1 → 2');
  expect(readFileSync(config, 'utf8')).toMatch(/caGeneration: 2,?\s+certificateGeneration: 2/);

  expect(run('down')).toContain(
    'delete pvc,configmap,secret -l app.kubernetes.io/instance=binnacle',
  );
  expect(Object.keys(programs.objects)).toEqual(['namespace/store']);
  expect(run('down')).toContain('There is no cluster binnacle');
});

test('with kubectl only: the backup volume keeps its immutable storage class', () => {
  const programs = new Programs(directory, ['kubectl']);
  const claim = 'persistentvolumeclaim/binnacle-backup';
  for (const [volume, said] of [
    ['{class: slow}', `${claim} applied`],
    ['{class: fast}', 'No changes: the cluster matches the configuration.'],
    ['{class: fast, size: 20Gi}', `${claim} applied`],
  ] as const) {
    const backup = `{enabled: true, destination: {volume: ${volume}}}`;
    writeFileSync(config, `config:\n  binnacle:namespace: store\n  binnacle:backup: ${backup}\n`);
    const { stdout } = kit(programs, ['up', '--engine', 'kubectl', '--yes']);
    expect(stdout).toContain(said);
    expect(programs.objects[claim]).toMatchObject({ spec: { storageClassName: 'slow' } });
  }
});

test('the plan warns about an abandoned cluster and an ignored storage class', () => {
  const programs = new Programs(directory, ['kubectl']);
  const plan = (text: string) => {
    writeFileSync(config, `config:\n  binnacle:namespace: store\n${text}`);
    return kit(programs, ['up', '--engine', 'kubectl', '--plan']).stdout;
  };
  expect(kit(programs, ['up', '--engine', 'kubectl', '--yes']).status).toBe(0);
  expect(plan('')).not.toContain('note:');
  expect(plan('  binnacle:name: shop\n')).toContain(
    'note: namespace store already contains binnacle',
  );
  expect(plan('  binnacle:storage: {class: fast}\n')).toContain('note: storage.class: fast is ig');
});

test('the backup in the plan is restored, not a newer one', () => {
  writeFileSync(config, 'config:\n  binnacle:backup: {enabled: true}\n');
  const programs = new Programs(directory, ['kubectl']);
  expect(kit(programs, ['up', '--yes', '--engine', 'kubectl']).status).toBe(0);
  const name = '20261121T083516Z-d2ab59';
  const plan = `note\n  backup      ${name}, saved 9 minutes ago from binnacle/binnacle-1, verified`;
  const restore = (log: string) =>
    kit(programs, ['restore', '--yes', '--time', '2026-11-21T09:00:00Z'], { FAKE_POD_LOG: log });
  const restores = () =>
    Object.entries(programs.objects)
      .filter(([key]) => key.startsWith('job/binnacle-restore-'))
      .map(([, { spec }]) => JSON.stringify(spec));

  const unclear = restore('no plan');
  expect(unclear.stderr).toContain('Nothing was changed');
  expect(restores()).toEqual([]);

  expect(restore(plan).status).toBe(0);
  expect(restores()).toEqual([
    expect.stringContaining(`["restore","--in-place","--yes=binnacle","--name=${name}"]`),
  ]);

  const point = `${plan}\n  select      --timeline=0002-ab --revision=7`;
  const line = ['restore', '--yes', '--time', '10m', '--prefix', '/a,b', '--prefix', '/c'];
  expect(kit(programs, line, { FAKE_POD_LOG: point }).status).toBe(0);
  expect(restores()[1]).toContain(
    '"--yes=binnacle","--timeline=0002-ab","--revision=7","--prefix=/a,b","--prefix=/c"]',
  );

  const text = 'Restore over the running cluster binnacle\n\n  select      other\n';
  const log = `${planLine({ text, warnings: [], selection: [`--name=${name}`] })}Restored`;
  const { stdout } = kit(programs, ['restore', '--undo', '--yes'], { FAKE_POD_LOG: log });
  expect(restores()[2]).toContain(`"--yes=binnacle","--name=${name}"]`);
  expect(stdout.match(/^(Restore over| {2}select|Restored)/gm)).toEqual([
    'Restore over',
    '  select',
    'Restored',
    'Restored',
  ]);
});

test.each([
  [['rotate'], 'config:\n  binnacle:tls: {mode: plain}\n', /no certificate to rotate/],
  [
    ['rotate'],
    'config:\n  binnacle:tls: {issuer: cert-manager, certManager: {issuerName: own}}\n',
    /Cannot rotate the CA of your issuer own/,
  ],
  [['scale', '12'], 'config: {}\n', /members: /],
  [['backup'], 'config: {}\n', /Backups are disabled\. Set backup\.enabled/],
])('%j with %j is refused', (args, text, message) => {
  writeFileSync(config, text);
  const { status, stderr } = kit(new Programs(directory, ['kubectl']), [
    ...args,
    '--engine',
    'kubectl',
  ]);
  expect(status).toBe(1);
  expect(stderr).toMatch(message);
});

test('invalid usage exits with status 2 and shows the fix', () => {
  const { status, stderr } = kit(new Programs(directory, []), ['scale']);
  expect(status).toBe(2);
  expect(stderr).toContain('for example: scale 5');
});

test('the local target accepts a cluster.yaml with settings that are valid only on one machine', () => {
  const backup = 'backup: {continuous: true, destination: {kind: directory, path: saved}}';
  writeFileSync(
    join(directory, 'cluster.yaml'),
    `members: 3\nlocal: {clientPort: 4000}\n${backup}\n`,
  );
  const plan = (...args: string[]): string =>
    spawnSync(process.execPath, [MAIN, ...args, '--plan'], { encoding: 'utf8', cwd: directory })
      .stdout;
  expect(plan('backup', 'list')).toMatch(/binnacle backup list \S+\/saved\n/);
  expect(plan('scale', '5')).toContain('members: 3 → 5');
});
