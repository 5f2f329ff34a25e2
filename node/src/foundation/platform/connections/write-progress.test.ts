import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { Authority } from '../testing/certificates.ts';
import { flushedBytesOf } from './write-progress.ts';

const WRITE_BYTES = 64 * 1024 * 1024;

test.each(['TCP', 'TLS'])('progress shows within one write over %s', async (protocol) => {
  const authority = await Authority.create('ca');
  const { certificate: cert, key } = await authority.issueServer();
  const isSecure = protocol === 'TLS';
  const server = isSecure ? tls.createServer({ cert, key }) : net.createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  // It listens on TCP.
  const to = { host: '127.0.0.1', port: (server.address() as net.AddressInfo).port };
  const reader = isSecure ? tls.connect({ ...to, ca: authority.pem }) : net.connect(to);
  const [writer] = (await once(server, isSecure ? 'secureConnection' : 'connection')) as [
    net.Socket,
  ];
  onTestFinished(() => {
    for (const socket of [writer, reader]) socket.destroy();
    server.close();
  });
  writer.write(Buffer.alloc(WRITE_BYTES));
  let readBytes = 0;
  reader.on('data', ({ length }) => (readBytes += length) > WRITE_BYTES / 8 && reader.pause());
  await once(reader, 'pause');
  expect(writer.writableLength).toBe(WRITE_BYTES);
  expect(flushedBytesOf(writer)).toBeGreaterThanOrEqual(readBytes);
  expect(flushedBytesOf(writer)).toBeLessThan(WRITE_BYTES);
});
