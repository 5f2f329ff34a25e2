// Ends a temporary member if the command that started it is killed.

/** `read-only` or `writable`. The command keeps the member's standard input open while it lives. */
export const TEMPORARY_MEMBER_VARIABLE = 'TEMPORARY_MEMBER';

export const isReadOnlyCopy = (): boolean => process.env[TEMPORARY_MEMBER_VARIABLE] === 'read-only';

export function endWithOwner(): void {
  if (process.env[TEMPORARY_MEMBER_VARIABLE] === undefined) return;
  process.stdin.resume().on('close', () => process.exit(1));
}
