// Other tests run the sources. These check that the bundle's lazily loaded files exist and load.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CTL_PROGRAM, PASSWORD_PROGRAM, PROGRAM, bundle } from './bundle.ts';
import { PROJECT } from './paths.ts';
import type { LineMap } from './line-map.ts';

const run = promisify(execFile);

const directory = mkdtempSync(join(tmpdir(), 'binnacle-bundle-'));
const texts = new Map<string, string>();
let packages: readonly string[];
beforeAll(async () => {
  const built = await bundle();
  packages = built.packages;
  for (const [name, contents] of built.files) {
    texts.set(name, Buffer.from(contents).toString());
    writeFileSync(join(directory, name), contents);
  }
}, 60_000); // generous, for busy machines
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** The files that `name` loads lazily. */
const loadedLater = (name: string): string[] =>
  [...texts.get(name)!.matchAll(/\bimport\("\.\/([^"]+)"\)/g)].map(([, file = '']) => file);

test('every lazily loaded file loads', async () => {
  // The entry file loads the command line, which would start running.
  const [commandLine = ''] = loadedLater(PROGRAM);
  // @peculiar/x509 is last, because it requires reflect-metadata to be loaded first.
  const isLast = (name: string): boolean => texts.get(name)!.includes('// node_modules/tsyringe/');
  const files = [...texts.keys()]
    .filter((name) => name !== PROGRAM)
    .flatMap(loadedLater)
    .sort((a, b) => Number(isLast(a)) - Number(isLast(b)));
  expect(files.length).toBeGreaterThan(loadedLater(commandLine).length);
  const load = `
    const failures = [];
    for (const file of ${JSON.stringify([...new Set(files)])})
      await import('${directory}/' + file).catch(({ message }) => failures.push(file + ': ' + message));
    console.log(JSON.stringify(failures));`;
  const { stdout } = await run(process.execPath, [
    ...['--disable-warning=ExperimentalWarning', '--input-type=module', '--eval', load],
  ]);
  expect(JSON.parse(stdout)).toEqual([]);
});

test('the location table maps to a source line', () => {
  const text = 'logger.info("starting the member"';
  const [name = '', lines = []] =
    [...texts]
      .map(([file, all]) => [file, all.split('\n')] as const)
      .find(([, all]) => all.some((line) => line.includes(text))) ?? [];
  const at = lines.findIndex((line) => line.includes(text)) + 1;
  const lineMap = JSON.parse(texts.get('binnacle-places.json')!) as LineMap;
  const [first, , source, runs] = lineMap[name]!.find(([from, to]) => from <= at && at <= to)!;
  const run = runs
    .split(' ')
    .map((pair) => pair.split(':').map(Number))
    .findLast(([from = 0]) => first + from <= at)!;
  const original = run[1]! + at - first - run[0]!;
  expect(readFileSync(join(PROJECT, source), 'utf8').split('\n')[original - 1]).toContain(
    'starting the member',
  );
});

test('a member and its threads load only the code that they run', () => {
  expect(texts.get(PROGRAM)).toMatch(/^#!\/usr\/local\/bin\/node --disable-sigusr1\n/);
  expect(texts.get(PASSWORD_PROGRAM)).toContain('node_modules/bcryptjs');
  expect(packages).toEqual(expect.arrayContaining(['node_modules/yaml', 'node_modules/bcryptjs']));
  expect(packages).not.toContain('node_modules/vitest');
  for (const text of texts.values()) {
    // A CommonJS package that is loaded lazily would be in a file without named exports, which
    // esbuild does not warn of.
    expect(text).not.toMatch(/^export default require_/m);
    // The image has neither the local supervisor nor the kubectl plugin.
    expect(text).not.toMatch(/^\/\/ node\/src\/tools\/(local|kubectl)\//m);
  }
});

const withImports = (name: string, found = new Set<string>()): Set<string> => {
  if (found.has(name)) return found;
  found.add(name);
  for (const [, file = ''] of texts.get(name)!.matchAll(/^(?:import|.*\bfrom) "\.\/([^"]+)";$/gm))
    withImports(file, found);
  return found;
};

test('a member loads neither zod nor the parsers of schedules and archives', () => {
  const MEMBER =
    /^\/\/ node\/src\/\w+\/(cli\/server-command|server\/start-member|pod\/pod-member)\.ts$/m;
  const entries = [...texts.keys()].filter((name) => MEMBER.test(texts.get(name)!));
  expect(entries).not.toEqual([]);
  const loaded = [PROGRAM, ...entries].flatMap((name) => [...withImports(name)]);
  const PACKAGE = /^\/\/ node_modules\/(zod|croner|yauzl)\//m;
  expect(loaded.flatMap((name) => PACKAGE.exec(texts.get(name)!)?.[1] ?? [])).toEqual([]);
});

test('the SDK of a cloud is loaded only when its destination is opened', () => {
  const SDK = /^\/\/ node_modules\/(@aws-sdk|@azure|@google-cloud|google-auth-library)\//m;
  const ENTRY = /^\/\/ node\/src\/operations\/backup\/destinations\/(s3|azure|gcs)\.ts$/m;
  const OWN = /^\/\/ node\/src\//m;
  const loaders = [...texts.keys()]
    .filter((name) => name.endsWith('.mjs') && OWN.test(texts.get(name)!))
    .filter((name) => [...withImports(name)].some((file) => SDK.test(texts.get(file)!)));
  expect(loaders.map((name) => ENTRY.exec(texts.get(name)!)?.[1] ?? name).sort()).toEqual([
    'azure',
    'gcs',
    's3',
  ]);
});

test('ctl runs from a single file that contains none of the packages of a member', async () => {
  const packagesOfCtl = texts.get(CTL_PROGRAM)!.match(/(?<=node_modules\/)(?:@[\w-]+\/)?[\w-]+/g);
  expect(new Set(packagesOfCtl)).toEqual(
    new Set(['@exodus/bytes', '@grpc/grpc-js', '@js-sdsl/ordered-map']),
  );
  const { stdout } = await run(process.execPath, [join(directory, PROGRAM), 'ctl', 'version']);
  expect(stdout).toContain('API version');
});

test('ctl saves its compiled code after a run that connects, and replaces a damaged cache', async () => {
  const cache = join(directory, 'compiled');
  const ctl = (...args: string[]) =>
    run(process.execPath, [join(directory, PROGRAM), 'ctl', ...args], {
      env: { NODE_COMPILE_CACHE: cache },
    });
  const saved = () => globSync(`${cache}/*/ctl-*`);
  const url = `unix://${directory}/client.sock`;
  const member = spawn(
    process.execPath,
    [
      ...[join(directory, PROGRAM), `--data-dir=${directory}/data`],
      ...[`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
      `--listen-peer-urls=unix://${directory}/peer.sock`,
    ],
    { stdio: 'ignore' },
  );
  const exited = once(member, 'exit');
  try {
    const get = () => ctl(`--endpoints=${url}`, '--command-timeout=60s', 'get', 'k');
    await ctl('version');
    expect(saved()).toEqual([]);
    await get();
    const [path = ''] = saved();
    const { ino } = statSync(path);
    await get();
    expect(statSync(path).ino).toBe(ino);
    truncateSync(path, 1000);
    await get();
    expect(statSync(path).size).toBeGreaterThan(1000);
  } finally {
    member.kill('SIGKILL');
    await exited;
  }
});

test('util loads neither zod nor grpc-js to start', () => {
  const UTIL = /^\/\/ node\/src\/tools\/cli\/util(\/snapshot-status|\/hash-kv)?\.ts$/m;
  const entries = [...texts.keys()].filter((name) => UTIL.test(texts.get(name)!));
  expect(entries).toHaveLength(3);
  const loaded = entries.flatMap((name) => [...withImports(name)]);
  const PACKAGE = /^\/\/ node_modules\/(zod|@grpc)\//m;
  expect(loaded.flatMap((name) => PACKAGE.exec(texts.get(name)!)?.[1] ?? [])).toEqual([]);
});

test('scripts are ASCII, and match the same text as their sources', async () => {
  const scripts = [...texts].filter(([name]) => /\.[cm]js$/.test(name));
  expect(scripts.filter(([, text]) => /\P{ASCII}/u.test(text)).map(([name]) => name)).toEqual([]);
  // Durations are parsed by a regular expression that contains µ.
  await run(process.execPath, [join(directory, PROGRAM), 'ctl', 'version', '--dial-timeout=5µs']);
});
