import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EVENT_REASONS } from '../../node/src/operations/kubernetes/index.ts';
import { EVENTS_PAGE, eventsPage } from './events-page.ts';

test('docs/reference/events.md is up to date (npm run generate)', () => {
  expect(readFileSync(EVENTS_PAGE, 'utf8')).toBe(eventsPage());
});

test('the page lists every Event reason exactly once', () => {
  const listed = [...eventsPage().matchAll(/^\| `(\w+)` \|/gm)].map(([, reason]) => reason);
  expect(listed.toSorted()).toEqual(Object.keys(EVENT_REASONS).toSorted());
});
