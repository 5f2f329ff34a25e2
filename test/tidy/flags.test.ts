// A flag that is parsed but ignored would mislead its user.
import { expect, test } from 'vitest';
import { FLAG_SPECS } from '../../node/src/store/server-flags/flag-specs.ts';
import { isTest, sources, textOf } from './tree.ts';
import { buildConfig } from '../../node/src/store/server-flags/build-config.ts';

test('every configuration field is used', () => {
  const names = Object.keys(buildConfig(new Map()));
  expect(names.length).toBeGreaterThan(50);
  const readers = sources.filter(
    (path) =>
      path.startsWith('node/src/') &&
      !/store\/server-flags\/|\/testing\//.test(path) &&
      !isTest(path),
  );
  const text = readers.map(textOf).join('\n');
  expect(names.filter((name) => !new RegExp(`\\b${name}\\b`).test(text))).toEqual([]);
});

test('every unused flag is documented as having no effect', () => {
  const isReader = (path: string) =>
    /^node\/src\/\w+\/(server-flags|server|cli)\//.test(path) &&
    !isTest(path) &&
    !/\/((\w+-)?flag-specs|config-file)\.ts$/.test(path);
  const code = sources.filter(isReader).map(textOf).join();
  // Flags of TLS are read with and without their prefix.
  const isNamed = (name: string) =>
    code.includes(`'${name}'`) || code.includes(`}${name.replace(/^peer-/, '')}\``);
  const unread = FLAG_SPECS.filter(({ name, inert }) => !inert && !isNamed(name));
  expect(unread.map(({ name }) => name)).toEqual([]);
});
