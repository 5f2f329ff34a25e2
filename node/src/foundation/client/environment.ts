// Client options from etcdctl's variables, which the Secret of a declared client contains.
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { ClientOptions, TlsOptions } from './options.ts';

const FILES = [
  ['ETCDCTL_CACERT', 'ca'],
  ['ETCDCTL_CERT', 'cert'],
  ['ETCDCTL_KEY', 'key'],
] as const;

/**
 * Reads the variables that etcdctl uses: ETCDCTL_ENDPOINTS, _CACERT, _CERT, _KEY, _USER and
 * _PASSWORD. If a certificate file does not exist, a variable with the file's name can hold its
 * contents, as with `envFrom` and no volume. Only files are reloaded when a certificate is renewed.
 * @example const client = new Client(optionsFromEnvironment());
 * @throws Error if ETCDCTL_ENDPOINTS is not set
 */
export function optionsFromEnvironment(
  variables: Readonly<Record<string, string | undefined>> = process.env,
): ClientOptions {
  const { ETCDCTL_ENDPOINTS: endpoints, ETCDCTL_USER: name, ETCDCTL_PASSWORD: secret } = variables;
  if (!endpoints)
    throw new Error(
      "ETCDCTL_ENDPOINTS is not set; pass the client's Secret to the pod with envFrom",
    );
  const tls: { -readonly [Key in keyof TlsOptions]: TlsOptions[Key] } = {};
  for (const [variable, field] of FILES) {
    const path = variables[variable];
    if (!path) continue;
    const pem = existsSync(path) ? undefined : variables[basename(path)];
    if (pem === undefined) tls[`${field}File`] = path;
    else tls[field] = Buffer.from(pem);
  }
  // Like etcdctl, accept NAME:PASSWORD.
  const [user, ...rest] = secret ? [name, secret] : (name ?? '').split(':');
  return {
    endpoints: endpoints.split(','),
    ...(Object.keys(tls).length > 0 && { tls }),
    ...(user && { user, password: rest.join(':') }),
  };
}

/**
 * Reads the mounted Secret of a declared client. Its certificates are reloaded when they are
 * renewed.
 * @example const client = new Client(optionsFromDirectory('/etc/binnacle'));
 * @throws Error if the directory does not contain such a Secret
 */
export function optionsFromDirectory(directory: string): ClientOptions {
  const read = (name: string): string | undefined => {
    const path = join(directory, name);
    return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
  };
  const variables = Object.fromEntries(
    ['ETCDCTL_ENDPOINTS', 'ETCDCTL_USER', 'ETCDCTL_PASSWORD'].map((name) => [name, read(name)]),
  );
  if (variables['ETCDCTL_ENDPOINTS'] === undefined)
    throw new Error(`${directory} has no file ETCDCTL_ENDPOINTS; mount the client's Secret there`);
  for (const [variable] of FILES) {
    const path = read(variable);
    variables[variable] = path && join(directory, basename(path));
  }
  return optionsFromEnvironment(variables);
}
