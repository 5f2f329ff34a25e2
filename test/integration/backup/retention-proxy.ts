// Puts a retention policy in front of a storage server, because Azurite and fake-gcs-server enforce
// none. The responses have the services' documented statuses and codes. As on Azure, an object can
// never be replaced, and can be deleted once its lock has expired.
import { request, type IncomingMessage, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { startStub } from './http-stub.ts';
import { AZURE, GCS, type Store } from './stores.ts';

export async function startRetentionProxy(store: Store, port: number) {
  const policy = {
    /** The last part of the name of each stored object. */
    objects: new Set<string>(),
    isLocked: (_name: string): boolean => true,
    /** Drops the response to the write that creates the object. */
    losesResponse: (_name: string): boolean => false,
    isDenied: (_name: string): boolean => false,
  };
  const handle = async (incoming: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = '', url: path = '', headers } = incoming;
    const body = await buffer(incoming);
    const { pathname, searchParams } = new URL(path, 'http://127.0.0.1');
    const name = (searchParams.get('name') ?? decodeURIComponent(pathname)).split('/').at(-1)!;
    const isWrite = method === 'PUT' || method === 'POST';
    if (isWrite && policy.isDenied(name)) return void response.writeHead(403).end();
    if (policy.objects.has(name) && (isWrite || (method === 'DELETE' && policy.isLocked(name))))
      return reject(store, name, response);
    const isPart =
      /comp=block(&|$)|partNumber=|[?&]uploads/.test(path) ||
      (method === 'POST' && path.includes('resumable'));
    request({ host: '127.0.0.1', port, method, path, headers }, (reply) => {
      const { statusCode = 502 } = reply;
      const creates = statusCode < 300 && isWrite && !isPart;
      if (creates) policy.objects.add(name);
      if (statusCode < 300 && method === 'DELETE') policy.objects.delete(name);
      if (creates && policy.losesResponse(name)) reply.resume().on('end', () => response.destroy());
      else reply.pipe(response.writeHead(statusCode, reply.headers));
    })
      .on('error', () => response.destroy())
      .end(body);
  };
  const stub = await startStub(
    (incoming, response) => void handle(incoming, response).catch(() => response.destroy()),
  );
  return Object.assign(policy, stub);
}

function reject(store: Store, name: string, response: ServerResponse): void {
  if (store === GCS) {
    const message = `Object '${name}' is subject to bucket's retention policy and cannot be deleted, overwritten or archived until 2100-01-01T00:00:00Z`;
    const error = { code: 403, message, errors: [{ message, reason: 'retentionPolicyNotMet' }] };
    response.writeHead(403, { 'content-type': 'application/json' }).end(JSON.stringify({ error }));
    return;
  }
  const code = store === AZURE ? 'BlobImmutableDueToPolicy' : 'ObjectLockedByBucketPolicy';
  response
    .writeHead(409, { 'content-type': 'application/xml', 'x-ms-error-code': code })
    .end(`<Error><Code>${code}</Code><Message>This operation is not permitted.</Message></Error>`);
}
