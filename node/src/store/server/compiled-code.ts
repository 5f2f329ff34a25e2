// Keeps V8 from discarding the optimized code of a member that is serving. Compiling it again takes
// seconds of CPU time, during which requests cost up to three times as much.
import { setFlagsFromString } from 'node:v8';
import { freeBuffer } from '../../foundation/base/index.ts';

/** Call before the first request. */
export function keepCompiledCode(): void {
  // Code assumes that no buffer is ever detached until one is. That discards nearly all of it.
  freeBuffer(new ArrayBuffer(1));
  // The hidden class of a short-lived object dies when two full collections find no instance, and
  // takes along all code that checks for it.
  setFlagsFromString('--retain-maps-for-n-gc=1000000');
}
