// Calls the Migration service, which only some members have while a migration is in progress.
import { GrpcStatus, StatusError } from '../../../foundation/base/index.ts';
import {
  MigrationService,
  type MigrationResponse,
} from '../../../foundation/wire/gen/migration.ts';
import type { Flags } from '../../terminal/flags.ts';
import { withTransport } from '../ctl/session.ts';

/**
 * Tries one endpoint at a time. Both methods are idempotent.
 * @returns undefined if no endpoint has the service
 * @throws the first error of an endpoint that may have it, if none succeeds
 */
export async function callMigration(
  flags: Flags,
  method: keyof typeof MigrationService,
  endpoints: readonly string[],
): Promise<MigrationResponse | undefined> {
  const errors: unknown[] = [];
  for (const endpoint of endpoints) {
    try {
      return await withTransport(
        flags,
        (transport) => transport.unary(MigrationService[method], {}, { retry: 'repeatable' }),
        [endpoint],
      );
    } catch (error) {
      const status = error instanceof StatusError ? error.status : undefined;
      if (status === GrpcStatus.FailedPrecondition) throw error;
      if (status !== GrpcStatus.Unimplemented) errors.push(error);
    }
  }
  if (errors.length > 0) throw errors[0];
  return undefined;
}
