// Installing Binnacle must not change the project that it is installed in.
import assert from 'node:assert/strict';
import { chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import type { Report } from '../support/report.ts';
import { runOrFail, type Project } from './project.ts';

/** With one Node binary inside it would be over 140 MB. */
const INSTALLED_LIMIT_BYTES = 40_000_000;

/** Gives the project a script that prints which Node runs it. */
export function writeManifest(project: Project): void {
  const scripts = { 'which-node': 'node -p process.execPath' };
  writeFileSync(
    project.file('package.json'),
    JSON.stringify({ name: 'shop', version: '1.0.0', private: true, license: 'MIT', scripts }),
  );
  // npm may run as another user, and rewrites the file.
  const { uid, gid } = statSync(project.directory);
  chownSync(project.file('package.json'), uid, gid);
}

/**
 * Packs a package whose install script records which Node runs it, as node-gyp would use it.
 * @returns its archive
 */
export async function packAddon(project: Project): Promise<string> {
  const postinstall = `node -p process.execPath > '${project.file('addon-node')}'`;
  mkdirSync(project.file('package'));
  writeFileSync(
    project.file('package/package.json'),
    JSON.stringify({ name: 'addon', version: '1.0.0', scripts: { postinstall } }),
  );
  await runOrFail('tar', ['-czf', 'addon.tgz', 'package'], { cwd: project.directory });
  return './addon.tgz';
}

/** @param runScript how the package manager runs a script without output of its own */
export async function testHostNode(
  report: Report,
  project: Project,
  [manager = '', ...runScript]: readonly string[],
): Promise<void> {
  await report.test('scripts and install scripts run on the project’s own Node', async () => {
    const { stdout: own } = await project.run('node', ['-p', 'process.execPath']);
    assert.equal(existsSync(project.file('node_modules/.bin/node')), false);
    assert.equal((await project.run(manager, [...runScript, 'which-node'])).stdout, own);
    assert.equal(readFileSync(project.file('addon-node'), 'utf8'), own);
  });
  await report.test('the installation contains no Node binary', async () => {
    const bytes = await sizeOf(project.directory);
    assert.ok(bytes < INSTALLED_LIMIT_BYTES, `${bytes} bytes`);
  });
}

/** Disk usage in bytes. */
export async function sizeOf(directory: string): Promise<number> {
  const { stdout } = await runOrFail('du', ['-sk', directory]);
  return Number.parseInt(stdout) * 1024;
}
