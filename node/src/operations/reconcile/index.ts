/**
 * The reconciler, which keeps a release's certificates, TLS policy, clients and volumes as kit.json
 * describes them. All its state is in Secrets and ConfigMaps, so it can be interrupted at any
 * point.
 *
 * testing/rbac.ts lists the API permissions that it needs, and a test checks that it uses no
 * others.
 */
export { AccountKeeper } from './clients/keeper.ts';
export { accountOf, assignUsers, passwordOf, problemText, withReport } from './clients/accounts.ts';
export type { Account } from './clients/accounts.ts';
export { SteppedDown } from './clients/inheritance.ts';
export { secretEntries } from './clients/secret-contents.ts';
export { reconcile } from './reconcile.ts';
export type { ReconcileOptions } from './reconcile.ts';
