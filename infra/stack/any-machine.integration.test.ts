// Nothing about the machine reaches a resource's inputs or the image. Two clones run the program
// under Pulumi's mocks.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { variants } from '../../node/src/foundation/platform/testing/variants.ts';

const PROJECT = fileURLToPath(new URL('../..', import.meta.url));
const SOURCES = [
  'images',
  'infra',
  'node',
  'package.json',
  'package-lock.json',
  'LICENSE',
  'NOTICE',
];
const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'binnacle-machines-')));
afterAll(() => fs.rmSync(root, { recursive: true }));

const PROGRAM = `
import * as pulumi from '@pulumi/pulumi';
const inputsOf = {};
await pulumi.runtime.setMocks({
  call: ({ inputs }) => inputs,
  newResource({ type, name, inputs }) {
    inputsOf[type + ' ' + name] = inputs;
    return { id: name, state: { ...inputs, reference: inputs.image } };
  },
}, 'binnacle', 'team', false);
const { default: launch } = await import('./launcher.mjs');
const build = process.argv[1] === 'kind' ? '{"enabled":true}' : '{"registry":"r.example"}';
pulumi.runtime.setAllConfig({ 'binnacle:build': build, 'binnacle:backup': '{"enabled":true}' });
await pulumi.runtime.runInPulumiStack(launch);
await pulumi.runtime.disconnect();
process.stdout.write(JSON.stringify(inputsOf));`;

interface Machine {
  readonly user: string;
  readonly clone: string;
  readonly umask: number;
  readonly time: Date;
  readonly zone: string;
  readonly locale: string;
}

function install({ user, clone, umask, time }: Machine): string {
  const directory = join(root, user, clone);
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', ...SOURCES];
  for (const path of execFileSync('git', list, { cwd: PROJECT, encoding: 'utf8' }).split('\0')) {
    const from = join(PROJECT, path);
    const to = join(directory, path);
    const entry = fs.lstatSync(from, { throwIfNoEntry: false });
    if (entry?.isFile() !== true) continue;
    fs.mkdirSync(dirname(to), { recursive: true });
    fs.copyFileSync(from, to);
    fs.chmodSync(to, (entry.mode & 0o100 ? 0o777 : 0o666) & ~umask);
    fs.utimesSync(to, time, time);
  }
  for (const modules of ['node_modules', 'node/node_modules'])
    if (fs.existsSync(join(PROJECT, modules)))
      fs.symlinkSync(join(PROJECT, modules), join(directory, modules));
  return directory;
}

function environmentOf({ user, zone, locale }: Machine): Record<string, string> {
  const home = join(root, user);
  // Its Docker context and kind nodes are named after the user.
  const docker = `#!/bin/sh\nprintf '${user}\\nunix://${home}/docker.sock\\n'\n`;
  fs.writeFileSync(join(home, 'docker'), docker, { mode: 0o755 });
  return {
    USER: user,
    LOGNAME: user,
    HOME: home,
    TZ: zone,
    LANG: locale,
    LC_ALL: locale,
    DOCKER_HOST: `unix://${home}/docker.sock`,
    DOCKER_CONTEXT: user,
    PULUMI_CONFIG: '{}',
    KUBECONFIG: join(home, 'kubeconfig'),
    PATH: `${home}:/usr/bin:/bin`,
  };
}

function deployOn(machine: Machine, stack: string) {
  const cwd = join(install(machine), 'infra');
  const script = `umask ${machine.umask.toString(8)}; exec "$0" --input-type=module --eval "$1" ${stack}`;
  const options = { cwd, env: environmentOf(machine), encoding: 'utf8', stdio: 'pipe' } as const;
  const inputs = JSON.parse(
    execFileSync('sh', ['-c', script, process.execPath, PROGRAM], options),
  ) as object;
  const context = join(cwd, '.binnacle/images/team-image');
  const files = fs
    .readdirSync(context, { recursive: true, encoding: 'utf8' })
    .sort()
    .map((name) => {
      const entry = fs.lstatSync(join(context, name));
      const content = entry.isFile() ? fs.readFileSync(join(context, name)) : '';
      // Only the docker command gets this file, and it ignores the mode.
      const mode = name === '.commit' ? '' : entry.mode.toString(8);
      return `${name} ${mode} ${createHash('sha256').update(content).digest('hex')}`;
    });
  return { inputs, files };
}

test.each(variants(['registry', 'kind']))('two machines deploy the same to a %s stack', (stack) => {
  const first = deployOn(
    {
      user: `first-${stack}`,
      clone: 'binnacle',
      umask: 0o22,
      time: new Date(),
      zone: 'UTC',
      locale: 'C',
    },
    stack,
  );
  const second = deployOn(
    {
      user: `second-${stack}`,
      clone: 'My Projects/å/store',
      umask: 0o77,
      time: new Date('2001-02-03'),
      zone: 'Pacific/Chatham',
      locale: 'tr_TR.UTF-8',
    },
    stack,
  );
  expect(Object.keys(first.inputs)).toContain('pulumi-nodejs:dynamic/binnacle:Image image');
  expect(first.files.length).toBeGreaterThan(10);
  expect(second.files).toEqual(first.files);
  expect(second.inputs).toEqual(first.inputs);
});
