import { once } from 'node:events';
import net from 'node:net';
import tls from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { flushedBytesOf } from '../../../foundation/platform/connections/write-progress.ts';
import { Authority } from '../../../foundation/platform/testing/certificates.ts';
import { readSendQueues } from './send-queues.ts';

test.for(['TCP', 'TLS'])(
  'the send queue shows what was read over %s',
  async (protocol, { skip }) => {
    skip(process.platform !== 'linux', 'only Linux has a table of sockets');
    const authority = await Authority.create('ca');
    const { certificate: cert, key } = await authority.issueServer();
    const isSecure = protocol === 'TLS';
    const server = isSecure ? tls.createServer({ cert, key }) : net.createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const to = { host: '127.0.0.1', port: (server.address() as net.AddressInfo).port };
    const reader = isSecure ? tls.connect({ ...to, ca: authority.pem }) : net.connect(to);
    const [writer] = await once(server, isSecure ? 'secureConnection' : 'connection');
    onTestFinished(() => {
      for (const socket of [writer, reader]) socket.destroy();
      server.close();
    });
    const queuedBytes = async () => (await readSendQueues([writer])).get(writer);

    writer.write(Buffer.alloc(64 * 1024 * 1024));
    await expect.poll(queuedBytes).toBeGreaterThan(0);
    expect(await queuedBytes()).toBeLessThanOrEqual(flushedBytesOf(writer));
    reader.resume();
    await once(writer, 'drain');
    await expect.poll(queuedBytes).toBe(0);
    writer.destroy();
    expect(await queuedBytes()).toBeUndefined();
  },
);
