// Compares the server's CPU time per unary request on node/src/store/rpc and on grpc-js. Both
// servers use the same codec and respond to a 256-byte Put without storing it. Each runs in its own
// process, and its CPU time varies little with other load on the machine.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { unary } from '../../../node/src/store/api/registration.ts';
import { SILENT_LOGGER } from '../../../node/src/foundation/base/index.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { realClock } from '../../../node/src/foundation/platform/index.ts';
import { RpcServer } from '../../../node/src/store/rpc/index.ts';
import {
  KVService,
  PutRequest,
  PutResponse,
  ResponseHeader,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import { decode, encode } from '../../../node/src/foundation/wire/index.ts';

const HOST = '127.0.0.1';
const VALUE = new Uint8Array(256);
const WARM_UP_REQUESTS = 15_000;
const REQUESTS_PER_ROUND = 3_000;
const ROUNDS = 3;
const CONCURRENCIES = [1, 64];

const respond = (): PutResponse =>
  PutResponse.create({ header: ResponseHeader.create({ revision: 2, raftTerm: 2 }) });

/** Each resolves with its port. */
const SERVERS: Record<string, () => Promise<number>> = {
  async rpc() {
    const options = { clock: realClock, logger: SILENT_LOGGER, maxRequestBytes: 1 << 20 };
    const server = new RpcServer(options);
    server.register(unary(KVService.put, async () => respond()));
    return (await server.listen({ host: HOST, port: 0 })).port ?? 0;
  },
  'grpc-js'() {
    const server = new grpc.Server({ 'grpc.enable_channelz': 0 });
    const put: grpc.handleUnaryCall<PutRequest, PutResponse> = (_call, done) =>
      done(null, respond());
    const serialize = (response: PutResponse) => Buffer.from(encode(PutResponse, response));
    server.register(
      KVService.put.path,
      put,
      serialize,
      (bytes) => decode(PutRequest, bytes),
      'unary',
    );
    const credentials = grpc.ServerCredentials.createInsecure();
    return promisify(server.bindAsync.bind(server))(`${HOST}:0`, credentials);
  },
};

async function serve(start: () => Promise<number>): Promise<void> {
  process.on('disconnect', () => process.exit());
  process.on('message', () => {
    const { user, system } = process.cpuUsage();
    process.send?.(user + system);
  });
  process.send?.(await start());
}

async function launch(name: string) {
  const child = fork(import.meta.filename, [name]);
  const next = async (): Promise<number> => Number((await once(child, 'message'))[0]);
  const client = new Client({ endpoints: [`http://${HOST}:${await next()}`] });
  const cpuMicros = (): Promise<number> => {
    child.send('cpu');
    return next();
  };
  return {
    name,
    /** Returns the server's CPU time per request, in microseconds. */
    async measure(requests: number, concurrency: number): Promise<number> {
      const before = await cpuMicros();
      let left = requests;
      const send = async (): Promise<void> => {
        while (left-- > 0) await client.put('key', VALUE);
      };
      await Promise.all(Array.from({ length: concurrency }, send));
      return ((await cpuMicros()) - before) / requests;
    },
    stop() {
      client.close();
      child.disconnect();
    },
  };
}

async function compare(): Promise<void> {
  const servers = await Promise.all(Object.keys(SERVERS).map(launch));
  for (const server of servers) await server.measure(WARM_UP_REQUESTS, 64);
  for (const concurrency of CONCURRENCIES) {
    const results = new Map(servers.map((server) => [server, [] as number[]]));
    // The servers alternate, so that a change in the machine's load affects both.
    for (let round = 0; round < ROUNDS; round++)
      for (const [server, micros] of results)
        micros.push(Math.round(await server.measure(REQUESTS_PER_ROUND, concurrency)));
    for (const [{ name }, micros] of results) {
      const median = micros.toSorted((a, b) => a - b)[ROUNDS >> 1];
      console.log(`${name}, ${concurrency} in flight: ${median} µs (rounds: ${micros.join(', ')})`);
    }
  }
  for (const server of servers) server.stop();
}

const start = SERVERS[process.argv[2] ?? ''];
await (start === undefined ? compare() : serve(start));
