// The credentials on a command line: a certificate, or a login if none identifies the user.
import type { Login } from '../../foundation/client/index.ts';
import { UsageError } from './errors.ts';
import { textFlag, type FlagSpec, type Flags } from './flags.ts';
import { promptPassword } from './password.ts';
import { splitOnce } from '../../foundation/base/text.ts';

export const CACERT = textFlag(
  'cacert',
  '',
  'Path to the CA bundle used to verify server certificates.',
);
export const CERT = textFlag('cert', '', 'Path to the client TLS certificate file.');
export const KEY = textFlag('key', '', 'Path to the private key for --cert.');

export const USER = textFlag(
  'user',
  '',
  'User name for authentication, as NAME or NAME:PASSWORD. Prompts for the password if none is supplied.',
);

export const LOGIN_FLAGS: readonly FlagSpec[] = [
  USER,
  textFlag(
    'password',
    '',
    'Password for authentication. If set, --user must contain only the name.',
  ),
  textFlag(
    'auth-jwt-token',
    '',
    'JWT to use for authentication instead of a user name and password.',
  ),
];

/**
 * Returns a token, or a user name and password. Prompts for a missing password.
 * @throws UsageError
 */
export async function loginOf(flags: Flags): Promise<Login> {
  const given = flags.text('user');
  const password = flags.text('password');
  const token = flags.text('auth-jwt-token');
  if (given !== '' && token !== '')
    throw new UsageError('--user and --auth-jwt-token are mutually exclusive');
  if (token !== '') return { token };
  return passwordLogin(given, password, 'Password: ');
}

/** @param given NAME or NAME:PASSWORD, or '' for no login */
export async function passwordLogin(
  given: string,
  password: string,
  prompt: string,
): Promise<Login> {
  if (given === '') return {};
  if (password !== '') return { user: given, password };
  const [user = '', inline] = splitOnce(given, ':');
  return { user, password: inline ?? (await promptPassword(prompt)) };
}
