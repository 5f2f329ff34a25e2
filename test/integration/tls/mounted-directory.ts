// A directory laid out like a kubelet projected volume: all reads go through one symbolic link,
// which is swapped atomically.
//
//   server -> ..data/server     peer, client and login likewise
//   policy.json -> ..data/policy.json
//   ..data -> ..3
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { PemPair } from '../../../node/src/foundation/platform/testing/certificates.ts';

export interface Policy {
  readonly accept: 'plain' | 'both' | 'server' | 'mutual';
  readonly advertise: 'http' | 'https';
}

export interface Side {
  readonly pair: PemPair;
  /** All trusted CAs, as PEM. */
  readonly trust: string;
}

export interface MountedContent {
  readonly policy?: Policy | string | undefined;
  readonly policyCopy?: string | undefined;
  readonly clientState?: string | undefined;
  readonly server?: Side | undefined;
  readonly peer?: Side | undefined;
  readonly client?: Side | undefined;
  readonly login?: { readonly username: string; readonly password: string } | undefined;
}

export class MountedDirectory {
  readonly path: string;
  private generation = 0;
  private content: MountedContent = {};

  constructor(path: string) {
    this.path = path;
    mkdirSync(path, { recursive: true });
    for (const name of [
      'server',
      'peer',
      'client',
      'login',
      'policy.json',
      'policy-copy.json',
      'clients.json',
    ]) {
      symlinkSync(join('..data', name), join(path, name));
    }
    this.update({});
  }

  /** Replaces the given files and keeps the rest. */
  update(change: MountedContent): void {
    this.content = { ...this.content, ...change };
    const former = `..${this.generation}`;
    const next = `..${++this.generation}`;
    for (const [name, text] of filesOf(this.content)) {
      const path = join(this.path, next, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    mkdirSync(join(this.path, next), { recursive: true });
    symlinkSync(next, join(this.path, '..data_tmp'));
    renameSync(join(this.path, '..data_tmp'), join(this.path, '..data'));
    rmSync(join(this.path, former), { recursive: true, force: true });
  }
}

function filesOf({
  policy,
  policyCopy,
  clientState,
  server,
  peer,
  client,
  login,
}: MountedContent): [string, string][] {
  const files: [string, string][] = [];
  if (policy !== undefined) {
    files.push(['policy.json', typeof policy === 'string' ? policy : JSON.stringify(policy)]);
  }
  if (policyCopy !== undefined) files.push(['policy-copy.json', policyCopy]);
  if (clientState !== undefined) files.push(['clients.json', clientState]);
  for (const [name, side] of Object.entries({ server, peer, client })) {
    if (side === undefined) continue;
    files.push([`${name}/tls.crt`, side.pair.certificate]);
    files.push([`${name}/tls.key`, side.pair.key]);
    files.push([`${name}/ca.crt`, side.trust]);
  }
  for (const [name, text] of Object.entries(login ?? {})) files.push([`login/${name}`, text]);
  return files;
}
