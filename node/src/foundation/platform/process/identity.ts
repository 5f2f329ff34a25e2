// The name that the program was started by. It selects one of etcd's tools, and it is how scanners,
// monitors and init scripts find the process.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname } from 'node:path';
import { bytesFromEscaped } from '../../base/escaped-bytes.ts';
import { ffi } from '../c-library.ts';

/** The index of arg_start in /proc/PID/stat, counted from the field after the name. */
const ARG_START_FIELD = 45;

/**
 * node/bin/binnacle sets the variable. The image has no wrapper, and Node does not resolve a link
 * in `argv[1]`.
 */
const programPath = (): string => process.env['BINNACLE_CALLED_AS'] ?? process.argv[1] ?? '';

export const startedAs = (): string => basename(programPath());

/** Under these names, etcd's behavior takes precedence where Binnacle's own differs. */
export const hasEtcdName = (): boolean => /^etcd(ctl|utl)?$/.test(startedAs());

/**
 * Replaces Node's name and options in /proc with the program's name. `process.title` would join the
 * arguments into one, and put the first 15 characters of that into the name.
 */
export function showAsProgram(): void {
  try {
    writeFileSync('/proc/self/comm', startedAs());
    const stat = readFileSync('/proc/self/stat', 'latin1');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [start = 0n, end = 0n] = fields.slice(ARG_START_FIELD).map(BigInt);
    const line = bytesFromEscaped([typedName(), ...process.argv.slice(2), ''].join('\0'));
    // Node works with a copy of this memory.
    if (start > 0n && line.length <= end - start)
      ffi()
        .toBuffer(start, Number(end - start), false)
        .fill(0)
        .set(line);
  } catch {
    // Without /proc, as on macOS, the process keeps Node's name.
  }
}

/**
 * A script receives its path even if it was found in PATH. Only systemd units usually spell it out.
 */
function typedName(): string {
  const { PATH = '', SYSTEMD_EXEC_PID } = process.env;
  const isInPath = PATH.split(delimiter).includes(dirname(programPath()));
  return isInPath && SYSTEMD_EXEC_PID !== String(process.pid) ? startedAs() : programPath();
}
