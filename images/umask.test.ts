// The image and the npm archives are the same whatever the umask of the user who builds them.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { writeContext } from './context.ts';
import { normalizePackageModes } from './package-modes.ts';
import { tarEntries } from './tar.ts';

const UMASKS = ['002', '022', '077'];

/** Creates the files as Git would with this umask, which applies until the test ends. */
function checkOut(umask: string, files: Record<string, string>): string {
  const before = process.umask(umask);
  const root = fs.mkdtempSync(join(tmpdir(), 'binnacle-umask-'));
  onTestFinished(() => {
    process.umask(before);
    fs.rmSync(root, { recursive: true });
  });
  for (const [path, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), text, { mode: text.startsWith('#!') ? 0o777 : 0o666 });
  }
  return root;
}

test.each(UMASKS)("the modes of the image's build context ignore the umask %s", (umask) => {
  const root = checkOut(umask, {
    'node_modules/runtime/package.json': '{ "version": "1.0.0" }',
    'node_modules/runtime/bin/node': '#!',
  });
  const node = { name: 'runtime', version: '1.0.0', integrity: '' };
  const program = 'application/usr/lib/binnacle/binnacle.mjs';
  const files = { [program]: '', 'application/usr/share/doc/binnacle/NOTICE': '' };
  const directory = join(root, 'context');
  writeContext(
    { dockerfile: '', files, packages: [], nodes: { amd64: node, arm64: node } },
    { root, directory, architectures: ['amd64'], version: '1.0.0' },
  );
  const names = fs.readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const programs = [program, 'node-amd64', 'application/usr/local/bin/binnacle'];
  expect(names).toEqual(expect.arrayContaining([...programs, 'Dockerfile']));
  for (const name of names) {
    const entry = fs.statSync(join(directory, name));
    const isExecutable = entry.isDirectory() || programs.includes(name);
    expect((entry.mode & 0o777).toString(8), name).toBe(isExecutable ? '755' : '644');
  }
});

test.each(UMASKS)('the modes in an npm archive ignore the umask %s', (umask) => {
  const root = checkOut(umask, {
    'package.json': JSON.stringify({ name: 'a', version: '1.0.0', files: ['dist/lib', 'bin'] }),
    'README.md': '',
    LICENSE: '',
    'dist/lib/shared/a.js': '',
    'bin/run': '#!',
    'private.key': '',
  });
  const privateMode = fs.statSync(join(root, 'private.key')).mode;
  normalizePackageModes(root);
  const flags = ['--offline', '--no-update-notifier', `--cache=${join(root, 'cache')}`];
  execFileSync('npm', ['pack', ...flags], { cwd: root, stdio: 'pipe' });
  const entries = tarEntries(gunzipSync(fs.readFileSync(join(root, 'a-1.0.0.tgz'))));
  expect(Object.fromEntries(entries.map(({ path, mode }) => [path, mode.toString(8)]))).toEqual({
    'package/package.json': '644',
    'package/README.md': '644',
    'package/LICENSE': '644',
    'package/dist/lib/shared/a.js': '644',
    'package/bin/run': '755',
  });
  expect(fs.statSync(join(root, 'private.key')).mode).toBe(privateMode);
});
