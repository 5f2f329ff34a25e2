// The archive under pnpm, Yarn 1, and Yarn 4 with Plug'n'Play.
import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import type { Report } from '../support/report.ts';
import { packAddon, testHostNode, writeManifest } from './host.ts';
import { Project, runOrFail } from './project.ts';
import { testFirstRun } from './runtime.ts';

interface Manager {
  readonly name: string;
  readonly command: 'pnpm' | 'yarn';
  readonly spec: string;
  readonly script: string;
  /** Suppresses the manager's own output. */
  readonly quiet: readonly string[];
  /**
   * They let the install script of the test's addon run, and keep caches out of the home directory.
   */
  settings(cache: string, registry: string): Record<string, string>;
}

const MANAGERS: readonly Manager[] = [
  {
    name: 'pnpm-10',
    command: 'pnpm',
    spec: 'pnpm@10.34.10',
    script: 'bin/pnpm.cjs',
    quiet: ['--silent'],
    settings: (cache) => ({
      'pnpm-workspace.yaml': `dangerouslyAllowAllBuilds: true\nstoreDir: ${cache}\n`,
    }),
  },
  {
    name: 'yarn-1',
    command: 'yarn',
    spec: 'yarn@1.22.22',
    script: 'bin/yarn.js',
    quiet: ['--silent'],
    settings: (cache, registry) => ({
      '.yarnrc': `registry "${registry}"\ncache-folder "${cache}"\ndisable-self-update-check true\n`,
    }),
  },
  {
    name: 'yarn-4',
    command: 'yarn',
    spec: '@yarnpkg/cli-dist@4.19.0',
    script: 'bin/yarn.js',
    quiet: [],
    settings: (cache, registry) => ({
      'yarn.lock': '',
      '.yarnrc.yml': JSON.stringify({
        npmRegistryServer: registry,
        globalFolder: cache,
        enableScripts: true,
        enableTelemetry: false,
      }),
    }),
  },
];

export async function testManagers(
  report: Report,
  directory: string,
  archive: string,
): Promise<void> {
  const tools = join(directory, 'managers');
  mkdirSync(tools);
  writeFileSync(join(tools, 'package.json'), '{ "private": true }\n');
  const specs = MANAGERS.map(({ name, spec }) => `${name}@npm:${spec}`);
  const options = { cwd: tools, timeoutMs: 300_000 };
  await runOrFail('npm', ['install', '--ignore-scripts', '--prefer-offline', ...specs], options);
  const registry = (await runOrFail('npm', ['config', 'get', 'registry'], options)).stdout.trim();

  for (const manager of MANAGERS) {
    const bin = join(tools, manager.name);
    mkdirSync(bin);
    symlinkSync(
      join(tools, 'node_modules', manager.name, manager.script),
      join(bin, manager.command),
    );
    const project = new Project(join(directory, `with ${manager.name}`), { bin });
    mkdirSync(project.directory);
    for (const [name, text] of Object.entries(manager.settings(join(bin, 'cache'), registry)))
      writeFileSync(project.file(name), text);
    await report.part(`installed by ${manager.name}`, () =>
      testManager(report, project, manager, archive),
    );
  }
}

async function testManager(
  report: Report,
  project: Project,
  { command, quiet }: Manager,
  archive: string,
): Promise<void> {
  const run = (...args: string[]) =>
    project.run(command, [...quiet, ...args], { timeoutMs: 600_000 });
  writeManifest(project);
  const addon = await packAddon(project);
  const isInstalled = await report.test(`${command} add installs it`, async () => {
    await run('add', `binnacle@file:${archive}`, `addon@file:${addon}`);
  });
  if (!isInstalled) return;
  await testHostNode(report, project, [command, ...quiet, 'run']);
  await testFirstRun(report, project, [command, ...quiet, 'binnacle']);
  await report.test('kubectl-binnacle is the plugin', async () => {
    assert.match((await run('kubectl-binnacle', '--help')).stdout, /cluster on Kubernetes/);
  });
  await report.test(`${command} binnacle up starts a member that the client can use`, async () => {
    const [clientPort, peerPort] = await freePorts(2);
    const local = { clientPort, peerPort };
    const config = { members: 1, tls: { mode: 'plain' }, local };
    writeFileSync(project.file('cluster.yaml'), JSON.stringify(config));
    writeFileSync(
      project.file('client.mjs'),
      `import { Client } from 'binnacle/client';
      const client = new Client({ endpoints: ['http://127.0.0.1:${clientPort}'] });
      await client.put('from', 'a program');
      client.close();`,
    );
    try {
      const { stdout } = await run('binnacle', 'up', '--detach');
      assert.ok(stdout.includes(`${command} binnacle up --stop`), stdout);
      await run('exec', 'node', 'client.mjs');
      assert.equal((await run('binnacle', 'ctl', 'get', 'from')).stdout, 'from\na program\n');
    } finally {
      await run('binnacle', 'up', '--stop');
    }
  });
}
