// A member as a systemd service with Type=notify: it reports when it serves clients and when it
// stops.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NotifySocket } from '../../../node/src/foundation/platform/testing/notify-socket.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { TestMember } from '../../support/member.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

test('a member of a two-member cluster is ready only once both are running', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-service-'));
  const ports = await freePorts(4);
  const peer = (i: number) => `http://127.0.0.1:${ports[i]}`;
  const client = (i: number) => `http://127.0.0.1:${ports[2 + i]}`;
  const memberOf = (i: number, env: Record<string, string>) =>
    new TestMember(
      {
        name: `m${i}`,
        dataDir: join(directory, `m${i}`),
        logFile: join(directory, `m${i}.log`),
        clientUrl: client(i),
        peerUrl: peer(i),
      },
      [
        ...['--name', `m${i}`, '--data-dir', join(directory, `m${i}`)],
        ...['--listen-client-urls', client(i), '--advertise-client-urls', client(i)],
        ...['--listen-peer-urls', peer(i), '--initial-advertise-peer-urls', peer(i)],
        ...['--initial-cluster', `m0=${peer(0)},m1=${peer(1)}`],
      ],
      () => ({ env }),
    );
  const name = join(directory, 'notify');
  using socket = new NotifySocket(name);
  const service = memberOf(0, { NOTIFY_SOCKET: name });
  const other = memberOf(1, {});
  try {
    service.start();
    await eventually('the port for peers', async () => (await fetch(`${peer(0)}/version`)).ok);
    expect(socket.received()).toEqual([]);
    other.start();
    const states = await eventually('a state', () => {
      const received = socket.received();
      return received.length > 0 && received;
    });
    expect(states).toEqual(['READY=1']);
    expect((await fetch(`${service.clientUrl}/health`)).status).toBe(200);
    await service.stop();
    expect(socket.received()).toEqual(['STOPPING=1']);
  } finally {
    await Promise.all([service.stop(), other.stop()]);
    rmSync(directory, { recursive: true, force: true });
  }
});
