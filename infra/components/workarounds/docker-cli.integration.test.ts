// Runs the providers as Pulumi does, from their serialized code, with scripts for docker and kind.
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { loadIntoKind } from '../kind-nodes.ts';
import { BuiltImage } from './docker-cli.ts';
import { capture } from '../testing/capture.ts';

const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-docker-'));
const [THEIRS, OURS] = ['1', '2'].map((digit) => `sha256:${digit.repeat(64)}`);
const BUILD = {
  image: 'r.example/b:1-abc',
  context: directory,
  platform: 'linux/amd64',
  buildArgs: {},
};
const PUSH = { ...BUILD, registry: 'r.example' };

/** The file COMMAND.fails makes a command fail with its text. */
const DOCKER = `#!/bin/sh
cd ${directory}
[ "$1" != --config ] || { cp "$2/config.json" login; shift 2; }
echo "$1" >>calls
[ "$1" != push ] || [ ! -e races ] || rm pull.fails
[ ! -e "$1.fails" ] || { cat "$1.fails" >&2; exit 1; }
case "$1 $3" in
  version*) echo arm64 ;;
  build*) cat >built; echo "$@" >>built ;;
  pull*) echo "Digest: ${THEIRS}" ;;
  push*) echo "1-abc: digest: ${OURS} size: 1" ;;
  get*) echo node ;;
  'image --format') echo c0ffee ;;
  image*) [ -e built ] ;;
esac
`;

type Method = (...args: unknown[]) => Promise<{ outs?: object; changes?: boolean }>;
let image: Record<'create' | 'diff', Method>;

const write = (name: string, text = '') =>
  fs.writeFileSync(join(directory, name), text, { mode: 0o755 });
const read = (name: string) => fs.readFileSync(join(directory, name), 'utf8');

beforeAll(async () => {
  const { resources } = await capture(() => void new BuiltImage('image', BUILD, {}));
  write('image.cjs', String(resources.find(({ name }) => name === 'image')!.inputs['__provider']));
  const code = createRequire(import.meta.url)(join(directory, 'image.cjs'));
  image = (code as { handler: () => typeof image }).handler();
  vi.stubEnv('PATH', `${directory}:/usr/bin:/bin`);
});
beforeEach(() => {
  for (const name of fs.readdirSync(directory)) fs.rmSync(join(directory, name));
  for (const name of ['docker', 'kind']) write(name, DOCKER);
  write('Dockerfile', 'FROM --platform=$BUILDPLATFORM base\n');
  write('.commit', 'c0ffee');
  write('calls');
});
afterAll(() => {
  vi.unstubAllEnvs();
  fs.rmSync(directory, { recursive: true });
});

test('an image that the registry has is deployed as it is', async () => {
  const { outs } = await image.create(PUSH);
  expect(outs).toMatchObject({ reference: `r.example/b@${THEIRS}`, commit: 'c0ffee' });
  expect(read('calls')).not.toMatch(/build|push/);
});

test.each(['manifest unknown', 'pull access denied'])(
  'is built and pushed after: %s',
  async (text) => {
    write('pull.fails', text);
    expect((await image.create(PUSH)).outs).toMatchObject({ reference: `r.example/b@${OURS}` });
    expect(read('built')).toMatch(/^FROM --platform=linux\/arm64 [^]*REVISION=c0ffee/);
  },
);

test('an immutable tag that another update has just pushed is deployed', async () => {
  write('pull.fails', 'not found');
  write('push.fails', 'tag invalid: cannot be overwritten because the repository is immutable');
  write('races');
  expect((await image.create(PUSH)).outs).toMatchObject({ reference: `r.example/b@${THEIRS}` });
});

test('a registry that may have the tag gets no push', async () => {
  write('pull.fails', 'received unexpected HTTP status: 503 Service Unavailable');
  await expect(image.create(PUSH)).rejects.toThrow(
    'Cannot check whether the registry r.example has',
  );
  expect(read('calls')).not.toContain('push');
});

test('a denied push names the registry and docker login', async () => {
  for (const name of ['pull.fails', 'push.fails']) write(name, 'no basic auth credentials');
  await expect(image.create(PUSH)).rejects.toThrow('Run `docker login r.example`');
});

test('given credentials are used, and are not outputs', async () => {
  const { outs } = await image.create({ ...PUSH, username: 'AWS', password: 'token' });
  expect(JSON.parse(read('login'))).toMatchObject({
    auths: { 'r.example': { auth: btoa('AWS:token') } },
  });
  expect(JSON.stringify(outs)).not.toContain('token');
});

test('only a new image needs Docker, and the error names the alternative', async () => {
  for (const name of ['version.fails', 'get.fails'])
    write(name, 'Cannot connect to the Docker daemon');
  expect(await image.diff('id', PUSH, { ...PUSH, password: 'new' })).toEqual({ changes: false });
  await loadIntoKind(BUILD, 'test');
  expect(await image.diff('id', { imageName: PUSH.image }, PUSH)).toEqual({ changes: true });
  await expect(image.create(PUSH)).rejects.toThrow('set image.registry and image.digest');
});

test('new kind nodes get the image, even if Docker has lost it', async () => {
  await loadIntoKind(BUILD, 'test');
  expect(read('calls')).toBe('get\nexec\n');
  write('exec.fails', 'no such image "r.example/b:1-abc" present');
  await loadIntoKind(BUILD, 'test');
  expect(read('calls')).toMatch(/build\nload\n$/);
});

test('a failed load names the kind cluster, and how to create it', async () => {
  for (const name of ['exec.fails', 'load.fails']) write(name, 'no nodes found');
  await expect(loadIntoKind(BUILD, 'test')).rejects.toThrow(
    /no nodes found\nInstall kind and run: kind create cluster --name test/,
  );
});
