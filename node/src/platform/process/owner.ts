// Ends a temporary member, and deletes its decrypted data, if the command that started it is killed.
import { rmSync } from 'node:fs';

/** Names the directory. The command keeps the member's standard input open while it lives. */
export const TEMPORARY_DIRECTORY_VARIABLE = 'TEMPORARY_MEMBER_DIRECTORY';

export function endWithOwner(): void {
  const directory = process.env[TEMPORARY_DIRECTORY_VARIABLE];
  if (directory === undefined) return;
  process.stdin.resume().on('close', () => {
    rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
    process.exit(1);
  });
}
