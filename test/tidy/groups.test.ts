// The compiler rejects an import that a module's references do not lead to. These tests keep the
// references within the order of the groups, and the architecture page equal to the directories.
import { describe, expect, test } from 'vitest';
import { GROUPS, moduleOf, modules, referencesOf } from './modules.ts';
import { allFiles, textOf } from './tree.ts';

test('node/src contains only the groups', () => {
  const inSources = allFiles.filter((path) => path.startsWith('node/src/'));
  expect(new Set(inSources.map((path) => path.split('/')[2]))).toEqual(new Set(GROUPS));
});

describe.each(GROUPS)('%s', (group) => {
  const own = modules.filter((module) => module.group === group);
  const names = own.map(({ name }) => name).sort();

  test('builds all of its modules', () => {
    const listed = referencesOf(`node/src/${group}/tsconfig.json`);
    expect(listed.sort()).toEqual(own.map(({ directory }) => directory).sort());
  });

  test('references no group above it', () => {
    const allowed = GROUPS.slice(0, GROUPS.indexOf(group) + 1);
    const wrong = own.flatMap(({ name, directory }) =>
      referencesOf(`${directory}/tsconfig.json`)
        .filter((target) => !allowed.includes(moduleOf(`${target}/`)?.group ?? ''))
        .map((target) => `${name} references ${target}`),
    );
    expect(wrong).toEqual([]);
  });

  test('has its modules on the architecture page', () => {
    const rows = textOf('docs/design/architecture.md').split('\n');
    const row = rows.find((line) => line.startsWith(`| [\`${group}\`]`));
    expect(row?.split('|')[3]?.match(/[\w-]+/g)).toEqual(names);
  });

  test('has its modules in the picture', () => {
    const parts = textOf('docs/images/modules.svg').split('<path d="M430');
    const part = parts.find((text) => text.includes(`>${group}</text>`)) ?? '';
    const lists = part.match(/(?<=font-size="12">)[^<]+/g) ?? [];
    expect(lists.flatMap((list) => list.split(' · ')).sort()).toEqual(names);
  });
});
