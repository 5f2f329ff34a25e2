// Readers search the manual for the error that they see, so it must quote errors exactly.
import { expect, test } from 'vitest';
import { isTest, sources, textOf } from './tree.ts';

const code = sources
  .filter((path) => path.startsWith('node/src/') && !isTest(path))
  .map(textOf)
  .join('\n');

test('backup-and-restore quotes messages that exist', () => {
  const table = textOf('docs/tasks/backup-and-restore.md').split('| Message | Action |')[1] ?? '';
  const cells = table.match(/^\| `[^|]+/gm) ?? [];
  const fragments = cells
    .flatMap((cell) => cell.match(/`[^`]+`/g) ?? [])
    .flatMap((quote) => quote.slice(1, -1).split('…'));
  expect(fragments).not.toEqual([]);
  expect(fragments.filter((fragment) => !code.includes(fragment.trim()))).toEqual([]);
});

/** The errors in backticks that start a table row of a page, split at their variable parts. */
function errorsQuotedIn(page: string): string[] {
  return [...textOf(page).matchAll(/^\| `(?<quote>[^`]+ [^`]+)`/gm)]
    .flatMap((match) => match.groups!['quote']!.split('…'))
    .map((fragment) => fragment.trim());
}

test('troubleshooting quotes messages that exist', () => {
  const fragments = errorsQuotedIn('docs/tasks/troubleshooting.md');
  const missing = fragments.filter((text) => !code.includes(text) && text !== 'npm start');
  expect(fragments.length).toBeGreaterThan(10);
  expect(missing).toEqual([]);
});
