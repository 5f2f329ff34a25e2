// libc functions that Node.js does not expose: flock, getrlimit, signal and Unix datagram sockets.
// node:ffi is experimental, so the package ships a tested Node.js version. On a version without it,
// callers must fail rather than continue unprotected.
import { MissingModuleError } from './missing-module.ts';

export type CLibrary = ReturnType<typeof load>;

let loaded: CLibrary | undefined;

/** @throws MissingModuleError */
export function cLibrary(): CLibrary {
  return (loaded ??= load());
}

export const ffi = () => process.getBuiltinModule('node:ffi');

function load() {
  try {
    return ffi().dlopen(null, {
      flock: { arguments: ['i32', 'i32'], return: 'i32' },
      getrlimit: { arguments: ['i32', 'buffer'], return: 'i32' },
      socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
      sendto: { arguments: ['i32', 'buffer', 'u64', 'i32', 'buffer', 'u32'], return: 'i64' },
      signal: { arguments: ['i32', 'pointer'], return: 'pointer' },
      close: { arguments: ['i32'], return: 'i32' },
    }).functions;
  } catch (error) {
    throw new MissingModuleError('node:ffi', error);
  }
}
