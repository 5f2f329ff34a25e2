// The console module: a single-user web page, and the local server that queries the cluster for it.
export { changedLines } from './history.ts';
export { keyText } from './key-text.ts';
export type { Comparison, CountedUsage, Health, MemberHealth } from './messages.ts';
export { startConsole } from './server.ts';
