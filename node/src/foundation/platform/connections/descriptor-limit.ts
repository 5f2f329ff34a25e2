// The limit on open files (`ulimit -n`). Node.js raises it to the hard limit at startup.
import { cLibrary } from '../c-library.ts';
import { MissingModuleError } from '../missing-module.ts';

const RLIMIT_NOFILE = process.platform === 'linux' ? 7 : 8;
/** struct rlimit: the soft limit, then the hard one. */
const limits = new BigUint64Array(2);
const limitBytes = Buffer.from(limits.buffer);

/** Read on each use, because `prlimit` can change it. */
export function descriptorLimit(): number {
  try {
    return cLibrary().getrlimit(RLIMIT_NOFILE, limitBytes) === 0 ? Number(limits[0]) : Infinity;
  } catch (error) {
    // The member cannot lock its data either, and reports that.
    if (error instanceof MissingModuleError) return Infinity;
    throw error;
  }
}
