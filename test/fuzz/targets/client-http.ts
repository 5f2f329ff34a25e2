// Plain HTTP on the client port: every request gets exactly one valid response.
import { SILENT_LOGGER } from '../../../node/src/foundation/base/logger.ts';
import { httpEndpoints } from '../../../node/src/store/api/http-endpoints.ts';
import { FakeClock } from '../../../node/src/foundation/base/testing/fake-clock.ts';
import { EtcdError } from '../../../node/src/foundation/base/errors.ts';
import type { HttpRequest, HttpResponder } from '../../../node/src/store/rpc/http/exchange.ts';
import { ClientPorts } from '../../../node/src/store/server/ports/client-ports.ts';
import { concatBytes } from '../../../node/src/foundation/base/bytes.ts';
import type { Target } from '../engine/target.ts';
import { Parts, expectSame, expectThat, partOf } from './input.ts';

function portsOf(situation: number): ClientPorts {
  const alarms = (situation & 1) === 0 ? [] : [{ memberId: 1n, alarm: 1 + ((situation >> 4) & 3) }];
  const member = {
    membership: {
      isLocalLearner: (situation & 2) !== 0,
      clusterVersion: (situation & 4) === 0 ? '3.7.0' : undefined,
    },
    stored: () => ({
      alarms: {
        list: () => alarms,
        has: (type: number) => alarms.some(({ alarm }) => alarm === type),
      },
      storageVersion: '',
    }),
    raft: () => ({ leader: (situation & 8) === 0 ? 1n : 0n }),
    linearizableRead: async () => {
      if ((situation & 64) !== 0) throw new EtcdError('Timeout');
    },
    progress: { healthProblem: undefined },
    world: { clock: new FakeClock() },
    store: { range: () => ({}) },
  };
  const deps = {
    certificates: { live: (situation & 128) === 0 ? undefined : {} },
    tlsReport: () => ({}),
    states: async () => ({ states: [], stoppedPeers: [] }),
    member: { ...member, membership: { localId: 1n } },
    metrics: { registry: { contentType: 'text/plain' } },
  };
  // Responding needs none of its servers or services.
  const ports = Object.create(ClientPorts.prototype) as ClientPorts;
  const endpoints = httpEndpoints(member, '3.7.3', SILENT_LOGGER);
  return Object.assign(ports, { deps, endpoints, metricsPage: { textFor: async () => 'x 1\n' } });
}

const cache = new Map<number, ClientPorts>();

class Response implements HttpResponder {
  status: number | undefined;
  body = '';

  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    body: string | Uint8Array,
  ): void {
    expectThat(this.status === undefined, 'answered twice');
    const isValid = ([name, value]: [string, string]): boolean =>
      /^[\w-]+$/.test(name) && /^[\t\x20-\x7e]*$/.test(value);
    expectThat(Object.entries(headers).every(isValid), 'invalid header');
    this.status = status;
    this.body = body.toString();
  }

  start(): void {
    throw new Error('no endpoint streams');
  }

  write(): boolean {
    return true;
  }

  async drained(): Promise<void> {}

  end(): void {}

  onClose(): void {}
}

async function run(input: Uint8Array): Promise<void> {
  const parts = new Parts(input);
  const situation = parts.byte();
  const ports = cache.get(situation) ?? portsOf(situation);
  cache.set(situation, ports);
  const method = Buffer.from(parts.part()).toString('latin1');
  const url = Buffer.from(parts.rest()).toString('latin1');
  const response = new Response();
  const request: HttpRequest = {
    method,
    url,
    headers: {},
    remoteAddress: 'fuzz',
    certificateCommonName: undefined,
    httpVersion: '2',
    isSecure: false,
    read: async () => undefined,
    hold() {},
  };
  await ports.serveProbe(request, response);
  expectThat([200, 404, 405, 503].includes(response.status ?? 0), `status ${response.status}`);
  const path = url.split('?')[0];
  if (method !== 'GET' || (path !== '/health' && path !== '/version')) return;
  const told = JSON.parse(response.body) as Record<string, unknown>; // these respond with objects
  if (path === '/health') expectSame('health', told['health'] === 'true', response.status === 200);
}

const ask = (situation: number, method: string, url: string): Uint8Array =>
  concatBytes([Uint8Array.of(situation), partOf(method), Buffer.from(url)]);

const seeds = (): Uint8Array[] => [
  ask(0, 'GET', '/health'),
  ask(0, 'GET', '/binnacle/states'),
  ask(1, 'GET', '/health?exclude=NOSPACE&exclude=CORRUPT&serializable=true'),
  ask(72, 'GET', '/readyz?verbose&exclude=linearizable_read'),
  ask(2, 'GET', '/readyz/non_learner'),
  ask(0, 'POST', '/livez/serializable_read'),
  ask(0, 'GET', '/metrics'),
  ask(4, 'GET', '/version'),
  ask(128, 'GET', '/probe/tls'),
  ask(0, 'GET', '/%zz?%zz=%'),
];

export const target: Target = { name: 'client-http', run, seeds, maxBytes: 300 };
