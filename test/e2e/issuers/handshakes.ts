// Checks certificates on new connections, without the retries of a client library.
import assert from 'node:assert/strict';
import { connect } from 'node:http2';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { idOf, readableCertificates } from '../../../node/src/operations/rotation/certificates.ts';
import { until } from '../commands.ts';
import type { MountedSecret } from '../store/mounted-secret.ts';
import type { Store } from '../store/store.ts';

type Files = MountedSecret['tls'];

/** A Put of `/shop/a`. */
const PUT = Buffer.from('\0\0\0\0\x09\x0a\x07/shop/a', 'latin1');
/** The scenarios' grace period is 31 seconds. */
const LATE_RELOAD_MS = 25_000;

/**
 * Resolves with '' if a member has accepted the certificate and its user, or else with the error.
 */
export function handshake({ members }: Store, files: Files): Promise<string> {
  const session = connect(`https://${members.address}:2379`, { ...files, servername: 'localhost' });
  return new Promise<string>((resolve) => {
    const fail = (error: unknown) => resolve(String(error));
    const end = ({ 'grpc-status': status, 'grpc-message': message }: Record<string, unknown>) => {
      if (status !== undefined) resolve(status === '0' ? '' : String(message));
    };
    const headers = { 'content-type': 'application/grpc', te: 'trailers' };
    const call = session.request({
      ':method': 'POST',
      ':path': '/etcdserverpb.KV/Put',
      ...headers,
    });
    session.on('error', fail);
    call.on('error', fail).on('close', fail).on('response', end).on('trailers', end);
    call.resume().end(PUT);
  }).finally(() => session.destroy());
}

export const untilRejected = (db: Store, old: Files): Promise<void> =>
  until(
    'the rejection',
    async () => (await handshake(db, { ...old, ca: db.secret.tls.ca })) !== '',
  );

export const casOf = ({ secret }: Store) => readableCertificates(secret.entry('ca.crt')).map(idOf);

/**
 * Each Secret must work for a client that reloads it at once, and for one that is almost too late.
 */
export async function whileConnecting(
  db: Store,
  secrets: readonly MountedSecret[],
  work: () => Promise<unknown>,
): Promise<void> {
  const failures = new Set<string>();
  const finished = new AbortController();
  const clients = secrets.map(async (secret) => {
    for (
      let [late, loadedMs] = [secret.tls, Date.now()];
      !finished.signal.aborted;
      await sleep(500)
    ) {
      if (Date.now() - loadedMs > LATE_RELOAD_MS) {
        late = secret.tls;
        loadedMs = Date.now();
      }
      for (const files of [secret.tls, late]) failures.add(await handshake(db, files));
    }
  });
  await Promise.all([work().finally(() => finished.abort()), ...clients]);
  assert.deepEqual([...failures], ['']);
}

/** `work` must replace the CA. The bystanders restart once they can load the new one. */
export async function replacingCa(
  db: Store,
  secrets: readonly MountedSecret[],
  work: () => Promise<unknown>,
): Promise<void> {
  const old = db.secret.tls;
  const [before] = casOf(db);
  db.bystanders.delete(db.oldClient);
  db.oldClient[Symbol.dispose]();
  const restart = () =>
    until('both CAs', () => casOf(db).length > 1).then(() => db.restartClients());
  await db.step('replace the CA', { keepsPods: true }, () =>
    whileConnecting(db, secrets, () => Promise.all([work(), restart()])),
  );
  assert.ok(casOf(db).length === 1 && casOf(db)[0] !== before);
  await untilRejected(db, old);
}
