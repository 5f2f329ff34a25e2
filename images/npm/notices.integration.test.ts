// Every bundled package has a notice and a permitted license. `noticesOf` throws otherwise.
import { expect, test } from 'vitest';
import { imageContents } from '../contents.ts';
import { NOTICES_FILE, noticesOf } from '../notices.ts';
import { bundleLibrary } from './library.ts';
import { bundle } from '../bundle.ts';
import { withoutNotice } from '../testing/notices.ts';

test("the images have the notices of their packages, and Node.js's license", async () => {
  const { files } = await imageContents('bitnami');
  const codeIn = (layer: string): string[] =>
    Object.keys(files).flatMap((path) => (path.startsWith(layer) ? files[path]! : []));
  const notices = files[`application/usr/share/doc/binnacle/${NOTICES_FILE}`];
  expect(withoutNotice(codeIn('application/'), notices)).toEqual([]);
  const ofBitnami = files[`bitnami/opt/bitnami/lib/binnacle/${NOTICES_FILE}`];
  expect(withoutNotice(codeIn('bitnami/'), ofBitnami)).toEqual([]);
  expect(files['application/usr/share/doc/node/LICENSE']).toMatch(/^Node\.js is licensed/);
});

test("the npm package's server has a notice for each package", async () => {
  const { files, packages } = await bundle('package');
  const code = [...files.values()].map((contents) => Buffer.from(contents).toString());
  expect(withoutNotice(code, noticesOf(packages))).toEqual([]);
});

test('the libraries have a notice for each package', async () => {
  const { files, packages, clientPackages } = await bundleLibrary();
  const codeOf = (suffix: string): string[] =>
    files.filter(({ path }) => path.endsWith(suffix)).map(({ text }) => text);
  expect(withoutNotice(codeOf('.js'), noticesOf(packages))).toEqual([]);
  expect(withoutNotice(codeOf('client.js'), noticesOf(clientPackages))).toEqual([]);
});
