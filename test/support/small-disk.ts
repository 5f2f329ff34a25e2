// File systems of their own, to fill up or to freeze. Only root can mount one.
import { execFileSync } from 'node:child_process';

/** Returns the reason if it cannot be mounted. */
export function mountSmallDisk(directory: string, sizeBytes: number): string | undefined {
  return attempt(['mount', '-t', 'tmpfs', '-o', `size=${sizeBytes},mode=0700`, 'tmpfs', directory]);
}

/** Creates `image`, and mounts it for `fsfreeze`. Returns the reason if that fails. */
export function mountFreezableDisk(directory: string, image: string): string | undefined {
  return (
    attempt(['mkfs.ext4', '-q', image, '1G']) ?? attempt(['mount', '-o', 'loop', image, directory])
  );
}

export function unmount(directory: string): void {
  execFileSync('umount', [directory]);
}

function attempt([program = '', ...args]: readonly string[]): string | undefined {
  try {
    execFileSync(program, args, { stdio: 'pipe' });
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message.trim() : String(error);
  }
}
