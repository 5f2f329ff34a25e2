// Reads the command line of another process.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';

/** The arguments, joined by spaces, or '' if the process is gone. Search it with `asInCommand`. */
export function commandOf(pid: number): string {
  try {
    if (process.platform === 'linux')
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
    // In any other locale, which characters ps escapes depends on the system's Unicode tables.
    const env = { ...process.env, LC_ALL: 'C' };
    return execFileSync('ps', ['-ww', '-o', 'command=', '-p', `${pid}`], { encoding: 'utf8', env });
  } catch {
    return '';
  }
}

/** How `text` appears in the result of `commandOf`. On macOS, ps prints é as `M-CM-)`. */
export function asInCommand(text: string): string {
  return process.platform === 'linux' ? text : Array.from(Buffer.from(text), visible).join('');
}

const OCTAL_BYTES = [0x09, 0x0a, 0xa0];

/** The notation of vis(3), with the flags that ps uses: VIS_TAB, VIS_NL and VIS_NOSLASH. */
function visible(byte: number): string {
  if (OCTAL_BYTES.includes(byte)) return `\\${byte.toString(8).padStart(3, '0')}`;
  const ascii = byte & 0x7f;
  const isMeta = byte !== ascii;
  if (ascii < 0x20 || ascii === 0x7f)
    return `${isMeta ? 'M' : ''}^${String.fromCharCode(ascii ^ 0x40)}`;
  return `${isMeta ? 'M-' : ''}${String.fromCharCode(ascii)}`;
}
