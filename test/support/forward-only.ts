// Random changes of access, and the invariants of docs/design/backup.md that must hold after the
// data has gone back to before them.
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { Client, isEtcdError, type ClientOptions } from '../../node/src/foundation/client/index.ts';

const NAMES = ['ann', 'bob', 'eve'];
const change = fc.record({
  verb: fc.constantFrom('delete', 'password', 'revoke', 'grant'),
  name: fc.constantFrom(...NAMES),
});

/** The model: which logins can read the key `secret`. */
export class AccessHistory {
  private readonly options: ClientOptions;
  private readonly passwords = new Map([['root', 'first']]);
  private readonly readers = new Set(['root']);
  private readonly everValid: [user: string, password: string][] = [['root', 'first']];
  private lease = 0n;
  /** The highest revision that a client has seen. */
  private revision = 0;

  constructor(options: ClientOptions) {
    this.options = options;
  }

  get rootLogin(): string {
    return `root:${this.passwords.get('root')}`;
  }

  /** Leads to the state that is restored later. */
  async begin(): Promise<void> {
    using client = new Client(this.options);
    const { auth } = client;
    await client.put('secret', 'then');
    this.lease = (await client.leases.grant(600)).id;
    await client.put('session', '', { lease: this.lease });
    await auth.addRole('reader');
    await auth.grantPermission('reader', 'read', 'secret');
    await auth.addUser('root', 'first');
    await auth.grantRole('root', 'root');
    for (const name of NAMES) await this.grant(client, name);
    await auth.enable();
  }

  async changeAccess(seed: number): Promise<void> {
    using root = this.login('root');
    for (const { verb, name } of await fc.sample(change, { seed, numRuns: 6 })) {
      if (verb === 'grant') await this.grant(root, name);
      else if (!this.passwords.has(name)) continue;
      else if (verb === 'password') await this.changePassword(root, name);
      else if (verb === 'revoke' && this.readers.delete(name))
        await root.auth.revokeRole(name, 'reader');
      else if (verb === 'delete') {
        await root.auth.deleteUser(name);
        this.passwords.delete(name);
        this.readers.delete(name);
      }
    }
    this.revision = (await root.put('secret', 'later')).revision;
    // No revision shows this last change.
    await this.changePassword(root, 'root');
  }

  /** Also writes, so that a further restore must get past this one. */
  async expectForwardOnly({ knowsAccess = true } = {}): Promise<void> {
    if (knowsAccess) {
      for (const [user, password] of this.everValid) {
        const isValid = this.passwords.get(user) === password && this.readers.has(user);
        expect([user, password, await this.reads({ user, password })]).toEqual([
          user,
          password,
          isValid,
        ]);
      }
    }
    expect(await this.reads({})).toBe(false);

    using root = this.login('root', knowsAccess ? undefined : 'first');
    expect((await root.get('secret'))?.text()).toBe('then');
    await expect(root.get('secret', { revision: this.revision })).rejects.toThrow('compacted');
    expect((await root.get('session'))?.lease).toBe(this.lease);
    await expect(root.leases.keepAliveOnce(this.lease)).rejects.toThrow(/not found|lost/);
    const { revision } = await root.put('after', '');
    expect(revision).toBeGreaterThan(this.revision);
    this.revision = revision;
  }

  private login(user: string, password = this.passwords.get(user)!): Client {
    return new Client({ ...this.options, user, password });
  }

  private async reads(login: Pick<ClientOptions, 'user' | 'password'>): Promise<boolean> {
    using client = new Client({ ...this.options, ...login });
    return await client.get('secret').then(
      () => true,
      (error: unknown) => {
        const denials = ['AuthFailed', 'PermissionDenied', 'UserEmpty'] as const;
        if (denials.some((code) => isEtcdError(error, code))) return false;
        throw error;
      },
    );
  }

  private async grant({ auth }: Client, name: string): Promise<void> {
    if (!this.passwords.has(name)) await auth.addUser(name, this.nextPassword(name));
    await auth.grantRole(name, 'reader');
    this.readers.add(name);
  }

  private async changePassword({ auth }: Client, name: string): Promise<void> {
    await auth.changePassword(name, this.nextPassword(name));
  }

  private nextPassword(name: string): string {
    const password = `password-${this.everValid.length}`;
    this.passwords.set(name, password);
    this.everValid.push([name, password]);
    return password;
  }
}
