// Reads and updates the store's record of the users, roles and limits that the configuration
// manages.
import {
  MANAGED_ROLE,
  managedKey,
  managedNames,
  managedPairs,
  managedSerial,
  type ManagedKind,
} from '../../../foundation/base/index.ts';
import { PREFIX_LIMITS, RATE_LIMITS } from '../../kubernetes/index.ts';
import {
  mergeLedgers,
  splitClientUser,
  type Ledger,
} from '../../../store/server-flags/client-state.ts';
import { ROOT, type AdminClient } from './store.ts';

export class Ownership {
  private readonly client: AdminClient;
  private readonly keys: Set<string>;
  private exists: boolean;

  private constructor(client: AdminClient, keys: readonly string[], exists: boolean) {
    this.client = client;
    this.keys = new Set(keys);
    this.exists = exists;
  }

  static async read(client: AdminClient): Promise<Ownership> {
    const exists = (await client.auth.roles()).includes(MANAGED_ROLE);
    const permissions = exists ? await client.auth.permissionsOf(MANAGED_ROLE) : [];
    const keys = permissions.map(({ key }) => Buffer.from(key).toString());
    return new Ownership(client, keys, exists);
  }

  names(kind: ManagedKind): string[] {
    return managedNames(this.keys, kind);
  }

  /** Older records have only the users. A user's generation is at most the serial in its name. */
  get ledger(): Ledger {
    return mergeLedgers(
      this.names('user')
        .filter((user) => user !== ROOT)
        .map((user) => [user, splitClientUser(user).serial] as const),
      managedPairs(this.keys, 'credential').map(
        ([generation, user]) => [user, Number(generation)] as const,
      ),
    );
  }

  /** The managed limits, each as its name and its subject. */
  get limits(): [string, string][] {
    const whole = this.names('limits').flatMap((subject) =>
      (subject.startsWith('user/') ? RATE_LIMITS : PREFIX_LIMITS).map((name): [string, string] => [
        name,
        subject,
      ]),
    );
    return [...whole, ...managedPairs(this.keys, 'limit')];
  }

  get serial(): number {
    return managedSerial(this.keys);
  }

  async setSerial(serial: number): Promise<void> {
    if (serial <= this.serial) return;
    const earlier = this.names('serial');
    await this.claim('serial', String(serial));
    for (const name of earlier) await this.release('serial', name);
  }

  async setPromotion(id: string): Promise<void> {
    const earlier = this.names('promotion');
    await this.claim('promotion', id);
    for (const name of earlier) await this.release('promotion', name);
  }

  has(kind: ManagedKind, name: string): boolean {
    return this.keys.has(managedKey(kind, name));
  }

  /** Call before creating the object, so that an interrupted run leaves nothing unrecorded. */
  async claim(kind: ManagedKind, name: string): Promise<void> {
    if (this.has(kind, name)) return;
    if (!this.exists) await this.client.auth.addRole(MANAGED_ROLE);
    this.exists = true;
    await this.client.auth.grantPermission(MANAGED_ROLE, 'read', managedKey(kind, name));
    this.keys.add(managedKey(kind, name));
  }

  /** Call after deleting the object. */
  async release(kind: ManagedKind, name: string): Promise<void> {
    if (!this.has(kind, name)) return;
    await this.client.auth.revokePermission(MANAGED_ROLE, managedKey(kind, name));
    this.keys.delete(managedKey(kind, name));
  }
}
