// The user that a command logs in as, where authentication is on and no certificate tells.
import type { Login } from '../../client/index.ts';
import { UsageError } from './errors.ts';
import { textFlag, type FlagSpec, type Flags } from './flags.ts';
import { askPassword } from './password.ts';

export const LOGIN_FLAGS: readonly FlagSpec[] = [
  textFlag('user', '', 'NAME or NAME:PASSWORD.'),
  textFlag('password', '', 'The password; then --user is the name alone.'),
  textFlag('auth-jwt-token', '', 'A signed token, in place of name and password.'),
];

/** A token, or a name with its password, which is asked for where it is given nowhere. @throws UsageError */
export async function loginOf(flags: Flags): Promise<Login> {
  const [given, password] = [flags.text('user'), flags.text('password')];
  const token = flags.text('auth-jwt-token');
  if (given !== '' && token !== '')
    throw new UsageError('--user and --auth-jwt-token exclude each other');
  if (token !== '') return { token };
  if (given === '') return {};
  if (password !== '') return { user: given, password };
  const [user = '', inline] = splitOnce(given, ':');
  return { user, password: inline ?? (await askPassword('Password: ')) };
}

export function splitOnce(text: string, separator: string): string[] {
  const at = text.indexOf(separator);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}
