// Runs `npm run release` and the commands that it prints: pushes to a registry, verifies with
// cosign, and fetches the chart with Helm. The chart must be reproducible; with --twice, the whole
// release must be.
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { cpSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { addChart, packChart } from '../../images/release/chart.ts';
import { Layout } from '../../images/release/layout.ts';
import { sourceOf } from '../../images/source.ts';
import { tarEntries } from '../../images/tar.ts';
import { withoutNotice } from '../../images/testing/notices.ts';
import { oracle, repositoryDirectory } from '../support/paths.ts';
import { freePorts } from '../../node/src/foundation/platform/testing/ports.ts';
import { Background, run } from '../support/process.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';
import type { Report } from '../support/report.ts';

const TIMEOUT_MS = 60 * 60_000;
const RELEASE = join(repositoryDirectory, 'dist/release');

interface ReleaseTest {
  /** For logs, keys and a copy of the first release. */
  readonly directory: string;
  /** Made by `npm run image`, one for each platform. */
  readonly archives: readonly string[];
  /** The same with --etcd. */
  readonly etcdArchives: readonly string[];
  /** The same with --bitnami. */
  readonly bitnamiArchives: readonly string[];
  /** Flags that build the image. */
  readonly build: readonly string[];
  readonly epochSeconds: number;
  /** Builds the whole release again, including the image. */
  readonly twice: boolean;
}

export async function testRelease(report: Report, test: ReleaseTest): Promise<void> {
  const { directory, archives, build } = test;
  // cosign and helm, for all that is run from here on.
  process.env['PATH'] = [dirname(oracle('cosign')), process.env['PATH']].join(delimiter);
  // This key type gives reproducible signatures.
  const key = join(directory, 'key.pem');
  const { privateKey } = generateKeyPairSync('ed25519');
  writeFileSync(key, privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const [port] = await freePorts(1);
  const registry = `localhost:${port}`;
  const release = async (...flags: string[]): Promise<string> => {
    const args = ['run', '--silent', 'release', '--', '--key', key, '--registry', registry];
    return succeed('npm', [...args, ...flags], { SOURCE_DATE_EPOCH: `${test.epochSeconds}` });
  };

  let said = '';
  const isMade = await report.test('a release is made of an image that is there', async () => {
    said = await release(
      '--image',
      archives.join(),
      '--etcd-image',
      test.etcdArchives.join(),
      '--bitnami-image',
      test.bitnamiArchives.join(),
    );
  });
  if (!isMade) return;
  const first = join(directory, 'first');
  cpSync(RELEASE, first, { recursive: true });
  await report.test('what it says to type publishes and verifies it', async () => {
    const server = new Background(oracle('registry'), ['-port', `${port}`]);
    try {
      await eventually(
        'the registry answers',
        async () => (await fetch(`http://${registry}/v2/`)).ok,
      );
      const commands = said.match(/^ {2}(cosign .*|\(cd .*)$/gm) ?? [];
      assert.equal(commands.length, 10, said);
      for (const command of commands) await succeed('bash', ['-c', command]);
      const chart = `oci://${registry}/charts/binnacle`;
      assert.match(
        await succeed('helm', ['show', 'chart', chart, '--plain-http']),
        /^name: binnacle$/m,
      );
    } finally {
      await server.stop();
    }
  });
  await report.test('both npm packages have their notices', async () => checkNpmNotices(first));
  await report.test('a changed file is found out', () => findsChange(first));
  await report.test('the chart has the same bytes when made again', async () => {
    const again = join(directory, 'again');
    const source = { ...sourceOf(), epochSeconds: test.epochSeconds };
    mkdirSync(join(again, 'chart'), { recursive: true });
    addChart(new Layout(join(again, 'chart/oci')), packChart(join(again, 'chart'), source), source);
    const made = filesOf(again);
    assert.ok(made.length === 5, made.join());
    assert.deepEqual(differentFiles(again, first, made), []);
  });
  if (!test.twice) return;
  await report.test('a second release, with an image built anew, has the same bytes', async () => {
    await release(...build);
    const made = filesOf(RELEASE);
    assert.deepEqual(
      made,
      filesOf(first).filter((name) => name !== 'changed'),
    );
    assert.deepEqual(differentFiles(RELEASE, first, made), []);
  });
}

function checkNpmNotices(release: string): void {
  const archives = filesOf(release).filter((name) => /^npm\/.*\.tgz$/.test(name));
  assert.equal(archives.length, 2);
  for (const name of archives) {
    const entries = tarEntries(gunzipSync(readFileSync(join(release, name))));
    const textsOf = (pattern: RegExp): string[] =>
      entries.filter(({ path }) => pattern.test(path)).map(({ data }) => data.toString());
    const [notices] = textsOf(/\/THIRD-PARTY-NOTICES\.txt$/);
    assert.deepEqual(withoutNotice(textsOf(/\.[cm]?js$/), notices), [], name);
  }
}

/** Whether cosign rejects the checksum file after one digit is changed. */
async function findsChange(first: string): Promise<void> {
  const sums = readFileSync(join(first, 'SHA256SUMS'), 'utf8');
  writeFileSync(
    join(first, 'changed'),
    sums.replace(/^./, (digit) => (digit === '0' ? '1' : '0')),
  );
  const flags = ['--key', join(first, 'release.pub'), '--insecure-ignore-tlog=true'];
  const signature = ['--signature', join(first, 'SHA256SUMS.sig')];
  const args = ['verify-blob', ...flags, ...signature, join(first, 'changed')];
  assert.notEqual((await run(oracle('cosign'), args)).code, 0);
}

const differentFiles = (one: string, other: string, names: readonly string[]): string[] =>
  names.filter((name) => !readFileSync(join(one, name)).equals(readFileSync(join(other, name))));

/**
 * Runs a program in the project.
 * @returns stdout
 */
async function succeed(
  program: string,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<string> {
  const options = { cwd: repositoryDirectory, timeoutMs: TIMEOUT_MS, env };
  const { code, stdout, stderr } = await run(program, args, options);
  assert.equal(
    code,
    0,
    `${program} ${args.join(' ')}: ${stdout.slice(-2_000)}${stderr.slice(-4_000)}`,
  );
  return stdout;
}

const filesOf = (directory: string): string[] =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(directory.length + 1))
    .sort();
