// Authentication with a user whose role covers one prefix.
import { Client } from '../../node/src/foundation/client/index.ts';

export const ROOT = { user: 'root', password: 'secret' } as const;
/** Its role is also named `app`. */
export const APP = { user: 'app', password: 'secret' } as const;

/** Start the members with `--bcrypt-cost 4`, or each login is slow. */
export async function enableAuth(endpoints: readonly string[], prefix: string): Promise<void> {
  using client = new Client({ endpoints, timeoutMs: 60_000 });
  for (const { user, password } of [ROOT, APP]) {
    await client.auth.addUser(user, password);
    await client.auth.addRole(user);
    await client.auth.grantRole(user, user);
  }
  await client.auth.grantPermission(APP.user, 'readwrite', prefix, { prefix: true });
  await client.auth.enable();
}
