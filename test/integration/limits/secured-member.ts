// One member with mutual TLS, authentication and an audit log.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { utf8FromText as bytes } from '../../../node/src/foundation/base/index.ts';
import { PermissionType } from '../../../node/src/foundation/wire/gen/auth.ts';
import { AuthService, KVService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { startCluster } from '../../support/cluster.ts';
import { Transports } from '../../support/transports.ts';

export const TIMEOUT_MS = 60_000;

export interface AuditRecord {
  readonly event?: string;
  readonly reason?: string;
  readonly verb?: string;
  readonly user?: string;
  readonly certificate?: string;
  readonly via?: string;
  readonly code?: string;
  readonly revision?: number;
  readonly keys?: readonly { readonly key: string }[];
  readonly changed?: readonly { readonly op: string; readonly key: string }[];
}

/** `writer` may read and write all keys, and `reader` may read them. */
export async function startSecuredMember(more: readonly string[] = []) {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-limits-'));
  const log = join(directory, 'audit.log');
  const flags = ['--audit-log-path', log, '--bcrypt-cost', '4', ...more];
  const cluster = await startCluster({ tls: true, flags, startTimeoutMs: 100_000 });
  const transports = new Transports(cluster.member(0).clientUrl, cluster.clientTls!);
  const { grpc } = transports;
  const permissions = {
    root: undefined,
    writer: PermissionType.READWRITE,
    reader: PermissionType.READ,
  };
  for (const [name, permType] of Object.entries(permissions)) {
    await grpc.unary(AuthService.userAdd, { name, password: 'secret' }, TIMEOUT_MS);
    await grpc.unary(AuthService.roleAdd, { name }, TIMEOUT_MS);
    await grpc.unary(AuthService.userGrantRole, { user: name, role: name }, TIMEOUT_MS);
    if (permType === undefined) continue;
    const perm = { permType, key: bytes('\0'), rangeEnd: bytes('\0') };
    await grpc.unary(AuthService.roleGrantPermission, { name, perm }, TIMEOUT_MS);
  }
  await grpc.unary(AuthService.authEnable, {}, TIMEOUT_MS);
  const tokens: Record<string, string> = {};
  for (const name of Object.keys(permissions)) {
    const login = { name, password: 'secret' };
    tokens[name] = (await grpc.unary(AuthService.authenticate, login, TIMEOUT_MS)).token;
  }
  const root = { token: tokens['root']! };
  return {
    cluster,
    transports,
    tokens,
    root,
    setLimit(subject: string, limits: object, lease = 0n) {
      const key = bytes(`_binnacle/limits/${subject}`);
      const value = bytes(JSON.stringify(limits));
      return grpc.unary(KVService.put, { key, value, lease }, TIMEOUT_MS, root);
    },
    records: (): AuditRecord[] =>
      readFileSync(log, 'utf8')
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line) as AuditRecord),
    async [Symbol.asyncDispose]() {
      transports[Symbol.dispose]();
      await cluster.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

export type SecuredMember = Awaited<ReturnType<typeof startSecuredMember>>;
