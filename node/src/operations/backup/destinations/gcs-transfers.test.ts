// The rules of resumable uploads that fake-gcs-server does not implement.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { GcsTransfers } from './gcs-transfers.ts';

/**
 * Sends the last part, bytes 4 to 9. A number is how many bytes the server has stored, and an
 * object its final response.
 */
async function requestsOf(...responses: (number | { size: string })[]): Promise<string[]> {
  const requests: string[] = [];
  await using server = createServer((request, response) => {
    void text(request).then((body) => {
      requests.push(`${request.headers['content-range']} ${body}`);
      const next = responses.shift();
      if (typeof next === 'number') response.writeHead(308, { range: `bytes=0-${next - 1}` }).end();
      else response.end(JSON.stringify(next));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const uploadId = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const part = {
    key: 'a',
    uploadId,
    index: 1,
    offset: 4,
    bytes: Buffer.from('efghij'),
    isLast: true,
  };
  await new GcsTransfers(undefined).sendPart(part, new AbortController().signal);
  return requests;
}

test('the rest of a partly stored part is sent again', async () => {
  expect(await requestsOf(8, { size: '10' })).toEqual(['bytes 4-9/10 efghij', 'bytes 8-9/10 ij']);
});

test('an upload succeeds only if the object exists with all its bytes', async () => {
  await expect(requestsOf({ size: '16' })).rejects.toThrow('16 bytes instead of 10');
  await expect(requestsOf(10)).rejects.toThrow('does not advance');
  await expect(requestsOf(2)).rejects.toThrow('does not advance');
});
