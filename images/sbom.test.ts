import { expect, test } from 'vitest';
import { LIBRARIES_MARK, packageComponents, sbomTemplate, type Component } from './sbom.ts';

const input = { version: '1.0.0', nodeVersion: '26.0.0', nodeHashes: ['ab'], packages: [] };
const parse = (text: string): { serialNumber: string; components: Component[] } =>
  JSON.parse(text.replace(LIBRARIES_MARK, ''));

test('lists each bundled package with its locked version and hash', () => {
  const packages = packageComponents(['node_modules/@peculiar/x509', 'node_modules/bcryptjs']);
  const { components } = parse(sbomTemplate({ ...input, packages }));
  const bcryptjs = components.find(({ name }) => name === 'bcryptjs');
  expect(bcryptjs?.purl).toMatch(/^pkg:npm\/bcryptjs@\d+\.\d+\.\d+$/);
  expect(bcryptjs?.hashes).toEqual([
    { alg: 'SHA-512', content: expect.stringMatching(/^[0-9a-f]{128}$/) as string },
  ]);
  const scoped = components.find(({ name }) => name === '@peculiar/x509');
  expect(scoped?.purl).toMatch(/^pkg:npm\/%40peculiar\/x509@/);
});

test('the serial number depends only on the contents', () => {
  const one = parse(sbomTemplate(input)).serialNumber;
  expect(parse(sbomTemplate(input)).serialNumber).toBe(one);
  expect(parse(sbomTemplate({ ...input, version: '1.0.1' })).serialNumber).not.toBe(one);
  expect(one).toMatch(/^urn:uuid:[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-8[0-9a-f]{3}-[0-9a-f]{12}$/);
});

test('rejects a package that is not in the lock file', () => {
  expect(() => packageComponents(['node_modules/stray'])).toThrow(
    /package-lock\.json has no node_modules\/stray/,
  );
});
