/**
 * Packs the npm package, installs it from the archive and from Git, and uses the cluster, client
 * and Pulumi component as a new user would. Then tests the client-only package, pnpm and Yarn.
 *
 *   run.ts [--nodes]
 *
 * --nodes repeats this as root and as an ordinary user, on two releases of Node (nodes.ts).
 * Requires etcdctl from test/conformance/build-oracles.sh.
 */
import assert from 'node:assert/strict';
import { mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import {
  removeScratchDirectories,
  repositoryDirectory,
  scratchDirectory,
} from '../support/paths.ts';
import { Report } from '../support/report.ts';
import { testSettings } from './imports.ts';
import { testArchive, testClientOnly, testGit } from './installed.ts';
import { testManagers } from './managers.ts';
import { testOnEachNode } from './nodes.ts';
import { Project, runOrFail } from './project.ts';
import { withoutLibatomic } from './runtime.ts';

/**
 * Compressed size. Everything is bundled, so a much larger archive means that stray files were
 * included.
 */
const ARCHIVE_LIMIT_BYTES = 10_000_000;
/** The number of the server's chunks follows its lazy imports, so only the size limits them. */
const CHUNK = /^dist\/server\/binnacle-[A-Z0-9]{8}\.mjs$/;
/** Of the other files. More of them means that stray files were included. */
const FILE_LIMIT = 40;

const { values: options } = parseArgs({ options: { nodes: { type: 'boolean' } } });
const report = new Report();
const dir = scratchDirectory('package');
let archive = '';
await report.part('the archive', async () => {
  await report.test('npm pack makes a small one, of compiled files', async () => {
    archive = await pack('.');
  });
});
if (archive !== '' && options.nodes === true) {
  await testOnEachNode(report, archive);
}
if (archive !== '' && options.nodes !== true) {
  const project = projectIn('from archive, übrigens');
  await report.part('installed from the archive', async () => {
    const clientOnly = projectIn('client-only');
    const isInstalled = await testArchive(report, project, archive, async (cluster) =>
      testClientOnly(report, clientOnly, await pack('./dist/client'), cluster),
    );
    if (!isInstalled) return;
    await testSettings(report, project);
    await testSettings(report, clientOnly);
  });
  await report.part('installed from git, without libatomic', async () => {
    const env = withoutLibatomic();
    const isUsable = (await project.attempt('node', ['--version'], { env })).code === 0;
    if (!isUsable) console.log('  libatomic stays available: this machine’s own Node needs it');
    const repository = `file://${repositoryDirectory}`;
    await testGit(report, projectIn('from-git'), repository, project, isUsable ? env : {});
  });
  await testManagers(report, dir, archive);
}
const code = report.finish();
if (code === 0) removeScratchDirectories();
process.exit(code);

async function pack(directory: string): Promise<string> {
  const args = ['pack', directory, '--json', '--pack-destination', dir];
  const { stdout } = await runOrFail('npm', args, {
    cwd: repositoryDirectory,
    timeoutMs: 300_000,
  });
  const packed: unknown = JSON.parse(stdout.slice(stdout.search(/^[[{]/m)));
  // npm 12 lists the packages by name.
  const [first] = Object.values(packed as object) as {
    filename: string;
    files: { path: string }[];
  }[];
  const { filename, files } = first!;
  const path = join(dir, filename);
  console.log(`  ${files.length} files, ${(statSync(path).size / 1e6).toFixed(1)} MB`);
  const others = files.map((file) => file.path).filter((name) => !CHUNK.test(name));
  assert.ok(others.length < FILE_LIMIT, others.join(' '));
  assert.ok(statSync(path).size < ARCHIVE_LIMIT_BYTES, `${statSync(path).size} bytes`);
  const sources = files.filter((file) => /(?<!\.d)\.ts$/.test(file.path));
  assert.deepEqual(sources, [], 'Node refuses TypeScript below node_modules');
  return path;
}

function projectIn(name: string): Project {
  const project = new Project(join(dir, name));
  mkdirSync(project.directory);
  return project;
}
