import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isUndone, undoneFrom, type Change } from './undone.ts';

function stateAfter(changes: readonly Change[]): Map<string, number> {
  const state = new Map<string, number>();
  for (const { type, key, modRevision } of changes)
    if (type === 'put') state.set(key, modRevision);
    else state.delete(key);
  return state;
}

test('no kept change is marked, and the unmarked ones add up to the restored data', async () => {
  const step = fc.record({ key: fc.constantFrom('a', 'b', 'c'), deletes: fc.boolean() });
  const property = fc.property(fc.array(step), fc.nat(10), (steps, keptCount) => {
    const changes: Change[] = [];
    for (const [i, { key, deletes }] of steps.entries()) {
      const type = deletes && stateAfter(changes).has(key) ? 'delete' : 'put';
      changes.push({ type, key, modRevision: i + 2, epoch: 0 });
    }
    const restored = stateAfter(changes.slice(0, keptCount));
    const from = undoneFrom(changes.toReversed(), restored);
    const unmarked = changes.filter((change) => !isUndone(change, from));
    expect(unmarked.slice(0, keptCount)).toEqual(changes.slice(0, keptCount));
    expect(stateAfter(unmarked)).toEqual(restored);
  });
  await fc.assert(property);
});

test('undoing a restore brings back its undone changes, and undoes the later ones', () => {
  const changes: Change[] = [
    { type: 'put', key: 'b', modRevision: 1_000_000_003, epoch: 1 },
    { type: 'put', key: 'a', modRevision: 2, epoch: 0 },
  ];
  const from = undoneFrom(changes, new Map([['a', 2]]));
  expect(changes.map((change) => isUndone(change, from))).toEqual([true, false]);
});
