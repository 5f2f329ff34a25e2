// Creates users and logs them in.
import { AuthService } from '../../node/src/foundation/wire/gen/rpc.ts';
import { callOf, type Client } from './paced-client.ts';

export const ROOT = 'root';
export const PASSWORD = 'password';

export async function addUser(client: Client, name: string, role: string): Promise<void> {
  await client.unary(callOf(AuthService.userAdd, { name, password: PASSWORD }));
  await client.unary(callOf(AuthService.userGrantRole, { user: name, role }));
}

export async function enableAuth(client: Client): Promise<void> {
  await client.unary(callOf(AuthService.roleAdd, { name: ROOT }));
  await addUser(client, ROOT, ROOT);
  await client.unary(callOf(AuthService.authEnable, {}));
}

/** @returns the user's token */
export async function logIn(client: Client, name: string): Promise<string> {
  const call = callOf(AuthService.authenticate, { name, password: PASSWORD });
  return (await client.unary(call))['token'] as string;
}
