/**
 * Delays a member's syncs with strace, because a preloaded library has no effect on a Go program.
 */
import type { TestMember } from '../../support/member.ts';
import { Background } from '../../support/process.ts';

/** Returns a function that ends the delays. It rejects if they were not in effect. */
export function delaySyncs(member: TestMember, delayMs: number): () => Promise<void> {
  const strace = new Background('strace', [
    ...['-f', '-o', '/dev/null', '-p', String(member.pid)],
    ...['-e', 'trace=fsync,fdatasync'],
    ...['-e', `inject=fsync,fdatasync:delay_enter=${delayMs}ms`],
  ]);
  return async () => {
    if (strace.hasEnded || strace.pid < 0)
      throw new Error(`strace is not installed, may not attach to ${member.name}, or saw it exit`);
    await strace.stop('SIGKILL');
  };
}
