// Installs from the archive, from Git and in a clone, on two releases of Node 26, each with its own
// npm, as root and as an ordinary user. Every path contains a space and an umlaut.
import assert from 'node:assert/strict';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { arch } from 'node:os';
import { basename, join } from 'node:path';
import { repositoryDirectory, scratchDirectory } from '../support/paths.ts';
import type { Report } from '../support/report.ts';
import { testCluster } from './cluster.ts';
import { testArchive, testGit } from './installed.ts';
import { Project, runOrFail } from './project.ts';

interface Release {
  readonly node: string;
  /** The one that came with it. */
  readonly npm: string;
  /** The user who installs from the archive and owns the clone. The other installs from Git. */
  readonly first: 'ordinary' | 'root';
}

const RELEASES: readonly Release[] = [
  { node: '26.10.0', npm: '11.19.1', first: 'root' },
  { node: '26.15.1', npm: '11.21.3', first: 'ordinary' },
];
const ORDINARY = `binnacle-${process.pid}`;

export async function testOnEachNode(report: Report, archive: string): Promise<void> {
  // The user's directories are inside it, so it must be readable.
  const directory = scratchDirectory('nodes');
  chmodSync(directory, 0o755);
  const copy = join(directory, basename(archive));
  copyFileSync(archive, copy);
  await runOrFail('useradd', ['--create-home', ORDINARY]);
  try {
    for (const release of RELEASES) {
      const { node, npm } = release;
      await report.part(`Node ${node} with npm ${npm}`, () =>
        testNode(report, directory, release, copy),
      );
    }
  } finally {
    await runOrFail('userdel', ['--remove', ORDINARY]);
  }
}

async function testNode(
  report: Report,
  directory: string,
  { node, npm, first }: Release,
  archive: string,
): Promise<void> {
  const bin = await toolchain(directory, node, npm);
  const home = join(directory, 'Läden der Welt', node);
  const one = first === 'root' ? first : ORDINARY;
  const other = first === 'root' ? ORDINARY : 'root';
  const fromArchive = await projectOf(one, join(home, 'archive'), bin);
  if (await testArchive(report, fromArchive, archive)) {
    const fromGit = await projectOf(other, join(home, 'git'), bin);
    await testGit(report, fromGit, await repositoryOf(other, directory), fromArchive);
  }
  const clone = await projectOf(one, join(home, 'clone'), bin);
  const repository = await repositoryOf(one, directory);
  const isReady = await report.test('npm ci in a clone warns of nothing', async () => {
    await clone.run('git', ['clone', '--quiet', repository, '.']);
    const { stderr } = await clone.run('npm', ['ci'], { timeoutMs: 1_200_000 });
    assert.equal(stderr, '');
  });
  if (isReady) await testCluster(report, clone, () => Promise.resolve(), ['npm', 'start', '--']);
}

/** An empty directory of the user's. */
async function projectOf(user: string, directory: string, bin: string): Promise<Project> {
  mkdirSync(directory, { recursive: true });
  await runOrFail('chown', [user, directory]);
  return new Project(directory, { bin, user });
}

/** Git refuses repositories of other users, so this returns the URL of the user's own copy. */
async function repositoryOf(user: string, directory: string): Promise<string> {
  const repository = join(directory, `${user}.git`);
  if (!existsSync(repository)) {
    await runOrFail('git', ['clone', '--bare', '--quiet', repositoryDirectory, repository]);
    await runOrFail('chown', ['--recursive', user, repository]);
  }
  return `file://${repository}`;
}

/** @returns a directory with node, npm and npx of one release */
async function toolchain(directory: string, node: string, npm: string): Promise<string> {
  const home = join(directory, `node-${node}`);
  const bin = join(home, 'bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(home, 'package.json'), '{ "private": true }\n');
  const name = `node-linux-${arch()}`;
  await runOrFail('npm', ['install', '--ignore-scripts', `${name}@${node}`, `npm@${npm}`], {
    cwd: home,
    timeoutMs: 300_000,
  });
  symlinkSync(join(home, 'node_modules', name, 'bin/node'), join(bin, 'node'));
  for (const program of ['npm', 'npx'])
    symlinkSync(join(home, `node_modules/npm/bin/${program}-cli.js`), join(bin, program));
  return bin;
}
