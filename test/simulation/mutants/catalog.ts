// All mutants.
import { archiveMutants } from './catalog/archive.ts';
import { asyncDiskMutants } from './catalog/async-disk.ts';
import { availabilityMutants } from './catalog/availability.ts';
import { dataCheckMutants } from './catalog/data-check.ts';
import { extensionMutants } from './catalog/extensions.ts';
import { historyMutants } from './catalog/history.ts';
import { lostStateMutants } from './catalog/lost-state.ts';
import { memberListMutants } from './catalog/member-lists.ts';
import { raftMutants } from './catalog/raft.ts';
import { serverMutants } from './catalog/server.ts';
import { slowDiskMutants } from './catalog/slow-disk.ts';
import { storageMutants } from './catalog/storage.ts';
import { leaseMutants, watchMutants } from './catalog/watch.ts';
import type { Mutant } from './mutant.ts';

const GROUPS = [
  raftMutants,
  asyncDiskMutants,
  availabilityMutants,
  serverMutants,
  storageMutants,
  watchMutants,
  leaseMutants,
  archiveMutants,
  dataCheckMutants,
  slowDiskMutants,
  historyMutants,
  memberListMutants,
  lostStateMutants,
];

export const MUTANTS: readonly Mutant[] = [...GROUPS.flat(), ...extensionMutants];
export const SAMPLE: readonly Mutant[] = [
  ...GROUPS.flatMap((group) => group.slice(0, 1)),
  ...extensionMutants,
];

/** @throws Error for an unknown name */
export function mutantNamed(name: string): Mutant {
  const mutant = MUTANTS.find((one) => one.name === name);
  if (mutant === undefined) throw new Error(`there is no mutant ${name}`);
  return mutant;
}
