// Peer HTTP requests over the simulated network.
import { EtcdError, formatId } from '../../../node/src/foundation/base/index.ts';
import {
  bufferedRequest,
  dispatch,
  endpointFor,
  type PeerCall,
  type PeerRequester,
  type PeerResponse,
} from '../../../node/src/store/peer/index.ts';
import type { ProcessClock } from '../world/clock.ts';
import type { Network } from '../world/network.ts';
import { hostIn, type Directory, type Endpoint } from './directory.ts';

const MAX_BODY_BYTES = 64 * 1024;

export interface AskerParts {
  readonly host: string;
  readonly clock: ProcessClock;
  readonly network: Network;
  readonly directory: Directory;
}

export function simAsker({ host, clock, network, directory }: AskerParts): PeerRequester {
  const ask = (question: PeerCall): Promise<PeerResponse> =>
    new Promise((resolve, reject) => {
      const to = hostIn(question.url);
      if (to === undefined) {
        reject(new Error(`${question.url} names no host`));
        return;
      }
      const timer = clock.after(question.timeoutMs, () => reject(new Error('timed out')));
      const respond = (settle: () => void): void => {
        network.sendReliably(to, host, () =>
          clock.enter(() => {
            timer.cancel();
            settle();
          }),
        );
      };
      network.sendReliably(host, to, () => {
        const there = directory.endpoint(to);
        if (there === undefined) {
          respond(() => reject(new Error(`connect ECONNREFUSED ${to}`)));
          return;
        }
        there.clock.enter(() => {
          void replyOf(there, question).then((reply) => {
            // A process that has exited does not respond.
            if (!there.clock.hasEnded) respond(() => resolve(reply));
          });
        });
      });
    });
  return { request: ask, dialUrls: (urls) => urls, close() {} };
}

async function replyOf(there: Endpoint, question: PeerCall): Promise<PeerResponse> {
  const headers = { 'x-etcd-cluster-id': formatId(there.clusterId) };
  const { method, path, body: given = new Uint8Array(0) } = question;
  const lowercase = Object.entries(question.headers).map(
    ([name, value]) => [name.toLowerCase(), value] as const,
  );
  const request = bufferedRequest(method, path, Object.fromEntries(lowercase), given.slice());
  const endpoint = endpointFor(there.questions, request.path);
  if (endpoint === undefined) return { status: 404, headers, body: new Uint8Array(0) };
  const tooLarge = { ...request, body: () => Promise.reject(new EtcdError('RequestTooLarge')) };
  const { status, body } = await dispatch(
    endpoint,
    given.length > MAX_BODY_BYTES ? tooLarge : request,
  );
  return { status, headers, body: body.slice() };
}
