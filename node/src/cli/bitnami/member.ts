// Runs the member of the image that succeeds Bitnami's.
import { runServer } from '../server-command.ts';
import { forMember, type Environment } from './environment.ts';
import { applyRootPassword } from './root-password.ts';

export function runMember(argv: readonly string[], environment: Environment): Promise<void> {
  const password = environment['ETCD_ROOT_PASSWORD'] ?? '';
  return runServer(argv, {
    environment: forMember(environment),
    async beforeServing(member) {
      if (password !== '') await applyRootPassword(member, password);
      return true;
    },
  });
}
