// The kubectl plugin.
export { Kubectl, explain, finish, isInstalled, lineWith } from './kubectl.ts';
export { confirmed, terminal, type Screen } from './screen.ts';
export type { PrintedSet } from './objects.ts';
export { CONFIRM_FLAGS } from './change-flags.ts';
export { readable } from './pod-watch.ts';
export { gatherReconcilerState } from './reconciler-state.ts';
