// Draws many users who share roles with many permissions, and who then each read a key.
import { Permission } from '../../node/src/foundation/wire/gen/auth.ts';
import { AuthService, KVService } from '../../node/src/foundation/wire/gen/rpc.ts';
import type { SimRandom } from '../simulation/world/random.ts';
import { addUser, logIn } from '../support/accounts.ts';
import { Client, callOf } from '../support/paced-client.ts';
import { inParallel } from '../support/requests.ts';
import { keyOf } from './data.ts';
import type { Steps, Task } from './steps.ts';

const READ_WRITE = 2;
const WORKERS = 32;

const numbers = (length: number): number[] => Array.from({ length }, (_, at) => at);

export function manyUsers(random: SimRandom): Task {
  const users = random.between(500, 1500);
  const roles = random.pick([1, 1, 10]);
  const permissions = Math.floor(random.between(1000, 2000) / roles);
  const keyBytes = random.pick([20, 100]);
  const keyAt = (at: number): Buffer => keyOf('owned', at, keyBytes);
  const prepare = async ({ site }: Steps) => {
    using root = site.connect();
    for (const name of numbers(roles).map((role) => `role${role}`)) {
      await root.unary(callOf(AuthService.roleAdd, { name }));
      await inParallel(numbers(permissions), WORKERS, (at) => {
        const perm = Permission.create({ permType: READ_WRITE, key: keyAt(at) });
        return root.unary(callOf(AuthService.roleGrantPermission, { name, perm }));
      });
    }
    await inParallel(numbers(users), WORKERS, (at) =>
      addUser(root, `user${at}`, `role${at % roles}`),
    );
    return async () => {
      using anonymous = new Client(site.entry.clientUrl);
      await inParallel(numbers(users), WORKERS, async (at) => {
        using own = new Client(site.entry.clientUrl, 'grpc', await logIn(anonymous, `user${at}`));
        await own.unary(callOf(KVService.range, { key: keyAt(at % permissions) }));
      });
    };
  };
  return { name: `${users} users with ${roles} × ${permissions} permissions`, prepare };
}
