// Each storage service behind a link that stalls or is slow.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, test, vi, type TestContext } from 'vitest';
import { CloudDestination } from '../../../node/src/operations/backup/destinations/cloud-destination.ts';
import {
  openDestination,
  openService,
} from '../../../node/src/operations/backup/destinations/open-destination.ts';
import { StallError } from '../../../node/src/operations/backup/destinations/stall-limit.ts';
import type { Direction } from '../../support/cutting-proxy.ts';
import { AZURE, GCS, S3, STORE_ENVIRONMENT, available } from './stores.ts';

const MIB = 1 << 20;
/** Two parts, of which the first is larger than the kernel's buffers. */
const LARGE = randomBytes(17 * MIB);
const TIMING = { silenceMs: 2_000, slowestBytesPerMs: Infinity };
/** A slow transfer takes this many pauses, which together exceed the time limit. */
const PAUSES = { count: 30, eachMs: 100 };
const directory = mkdtempSync(join(tmpdir(), 'binnacle-stalls-'));

/** Affects the first connection that sends more than `afterBytes` in that direction. */
interface Fault {
  readonly direction: Direction;
  readonly afterBytes: number;
  /** What passes between two pauses. With 0, the connection stalls for good. */
  readonly stepBytes: number;
}

async function startLink(target: number, { direction, afterBytes, stepBytes }: Fault) {
  const sockets: Socket[] = [];
  let affected: Socket | undefined;
  const pass = async (from: Socket, to: Socket, isFaulty: boolean) => {
    let bytes = 0;
    let pauses = 0;
    for await (const piece of from as AsyncIterable<Buffer>) {
      bytes += piece.length;
      if (isFaulty && bytes > afterBytes) affected ??= from;
      if (affected !== from) to.write(piece);
      else if (stepBytes > 0) {
        let rest = piece;
        for (; pauses < PAUSES.count && bytes - afterBytes > pauses * stepBytes; pauses++) {
          const sent = rest.length - (bytes - afterBytes - pauses * stepBytes);
          to.write(rest.subarray(0, Math.max(sent, 0)));
          rest = rest.subarray(Math.max(sent, 0));
          await sleep(PAUSES.eachMs);
        }
        to.write(rest);
      }
    }
    if (affected !== from || stepBytes > 0) to.end();
  };
  const server = createServer((client) => {
    const upstream = connect(target, '127.0.0.1');
    sockets.push(client, upstream);
    pass(client, upstream, direction === 'up').catch(() => upstream.destroy());
    pass(upstream, client, direction === 'down').catch(() => client.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port, // it listens on TCP
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

beforeAll(() => {
  for (const [name, value] of Object.entries(STORE_ENVIRONMENT)) vi.stubEnv(name, value);
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

describe.for(available(S3, AZURE, GCS))('$name', (store) => {
  let port = 0;

  async function behind({ onTestFinished }: TestContext, prefix: string, fault: Fault) {
    const link = await startLink(port, fault);
    const service = (await openService(store.urlOf(link.port, prefix)))!;
    // Every failed attempt is classified.
    const failures = vi.spyOn(service, 'failureOf');
    const destination = new CloudDestination({ ...service, assemblyMs: 0 }, TIMING);
    onTestFinished(() => {
      destination.close();
      link.close();
    });
    return { destination, failures };
  }

  beforeAll(async () => {
    const server = await store.start(directory);
    port = server.port;
    const stored = await openDestination(store.urlOf(port, 'stored'));
    await stored.put('object', LARGE.subarray(0, 10_000));
    stored.close();
    return () => server.stop();
  }, 150_000);

  const REQUESTS = {
    'a listing': {
      fault: { direction: 'down', afterBytes: 0, stepBytes: 8 },
      send: async (to: CloudDestination) => (await to.openListing()('', 1)).length === 1,
    },
    'a download': {
      fault: { direction: 'down', afterBytes: 2_000, stepBytes: 100 },
      send: async (to: CloudDestination) =>
        LARGE.subarray(0, 10_000).equals(await to.get('object')),
    },
    'an upload in one request': {
      fault: { direction: 'up', afterBytes: MIB, stepBytes: MIB / 4 },
      async send(to: CloudDestination) {
        await to.put('single', LARGE);
        return LARGE.equals(await to.get('single'));
      },
    },
    'an upload in parts': {
      fault: { direction: 'up', afterBytes: 2 * MIB, stepBytes: MIB / 4 },
      async send(to: CloudDestination) {
        await to.write('parts', Readable.from([LARGE]));
        return LARGE.equals(await to.get('parts'));
      },
    },
  } as const;

  describe.for(Object.entries(REQUESTS))('%s', ([, { fault, send }]) => {
    const prefixOf = (own: string) => (fault.direction === 'down' ? 'stored' : own);

    test.concurrent('is repeated when it stalls', async (context) => {
      const stall = { ...fault, stepBytes: 0 };
      const { destination, failures } = await behind(context, prefixOf('stalled'), stall);
      context.expect(await send(destination)).toBe(true);
      context.expect(failures).toHaveBeenCalledWith(context.expect.any(StallError));
    });

    test.concurrent('may take longer than the limit while it makes progress', async (context) => {
      const { destination, failures } = await behind(context, prefixOf('slow'), fault);
      context.expect(await send(destination)).toBe(true);
      context.expect(failures.mock.calls).toEqual([]);
    });
  });
});
