// The auth module: users, roles, permissions and tokens.
export * from './auth-store.ts';
export * from './identity.ts';
export type { AccessKind } from './permissions.ts';
export { AuthRecords, compareAccounts } from './records.ts';
export * from './simple-tokens.ts';
