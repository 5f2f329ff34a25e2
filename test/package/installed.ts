// The package in a new project: installed with npm, and its parts used.
import assert from 'node:assert/strict';
import type { Report } from '../support/report.ts';
import { testCluster, type Cluster } from './cluster.ts';
import { packAddon, sizeOf, testHostNode, writeManifest } from './host.ts';
import { testClient, testComponent } from './imports.ts';
import { runOrFail, type Project } from './project.ts';
import { testRecipes } from './recipes.ts';
import { testFailedDownloads, testFirstRun, testLibatomic } from './runtime.ts';

const CLIENT_LIMIT_BYTES = 10_000_000;

/**
 * @param use runs while the project's cluster is up
 * @returns whether it was installed
 */
export async function testArchive(
  report: Report,
  project: Project,
  archive: string,
  use?: (cluster: Cluster) => Promise<void>,
): Promise<boolean> {
  if (!(await testInstall(report, project, 'the archive', archive))) return false;
  await testFailedDownloads(report, project);
  await testFirstRun(report, project, ['npx', 'binnacle']);
  await testLibatomic(report, project);
  await testCluster(report, project, async (cluster) => {
    await testClient(report, project, cluster);
    await testRecipes(report, project);
    await use?.(cluster);
  });
  await testComponent(report, project);
  return true;
}

/**
 * @param same where the archive is installed: its files have been tested there
 * @param env of `npm install`
 */
export async function testGit(
  report: Report,
  project: Project,
  repository: string,
  same: Project,
  env: Record<string, string> = {},
): Promise<void> {
  if (!(await testInstall(report, project, 'git', `git+${repository}`, env))) return;
  await report.test('git installs the same files as the archive', async () => {
    const directories = [same, project].map((one) => one.file('node_modules/binnacle'));
    await runOrFail('diff', ['--recursive', '--brief', '--exclude=runtime', ...directories]);
  });
  await testFirstRun(report, project, ['npx', 'binnacle']);
}

/** The archive of `npm run pack:client`. */
export async function testClientOnly(
  report: Report,
  project: Project,
  archive: string,
  cluster: Cluster,
): Promise<void> {
  writeManifest(project);
  await report.test('the client alone takes less than 10 MB, with its dependencies', async () => {
    await project.install(`binnacle@file:${archive}`);
    const bytes = await sizeOf(project.file('node_modules'));
    console.log(`  ${(bytes / 1e6).toFixed(1)} MB installed`);
    assert.ok(bytes < CLIENT_LIMIT_BYTES, `${bytes} bytes`);
  });
  await testClient(report, project, cluster);
}

async function testInstall(
  report: Report,
  project: Project,
  from: string,
  source: string,
  env: Record<string, string> = {},
): Promise<boolean> {
  writeManifest(project);
  const isInstalled = await report.test(`npm install from ${from} prints no warning`, async () => {
    await project.install(source, env);
    const addon = await packAddon(project);
    await project.run('npm', ['install', '--prefer-offline', addon], { env, timeoutMs: 600_000 });
  });
  if (isInstalled) await testHostNode(report, project, ['npm', 'run', '--silent']);
  return isInstalled;
}
