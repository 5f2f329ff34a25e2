// Calls the handlers of simulated members directly, as a client that never retries.
import {
  messageOf,
  utf8FromText,
  type CallContext,
} from '../../../node/src/foundation/base/index.ts';
import * as rpc from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { Host } from '../cluster/host.ts';
import { Story } from './story.ts';

export const KEY = utf8FromText('key');

export interface Sender {
  readonly headers?: Readonly<Record<string, string>>;
  readonly remoteAddress?: string;
  readonly isJson?: boolean;
  readonly timeoutMs?: number;
  /** If set, it receives a stream's responses, and the call lasts until the stream ends. */
  readonly onResponse?: (response: unknown) => void;
}

/** `hosts[0]` is the leader. Links are written as pairs of positions: '01' is from 0 to 1. */
export async function started(members: number, flags: Record<string, string> = {}) {
  const story = new Story({ members, flags: Array(members).fill(flags) });
  await story.start(story.cluster.hosts);
  await story.forMs(3_000);
  const { leader, cluster } = story;
  const hosts = [leader, ...cluster.hosts.filter((host) => host !== leader)] as [Host, Host, Host];
  const cut = (links: string): void => {
    for (const [from, to] of links.split(' '))
      cluster.network.cut(hosts[Number(from)]!.name, hosts[Number(to)]!.name);
  };
  const within = async (spanMs: number, call: Promise<unknown>): Promise<string> => {
    let outcome = 'waiting';
    call.then(
      () => (outcome = 'ok'),
      (error: unknown) => (outcome = messageOf(error)),
    );
    await story.forMs(spanMs);
    return outcome;
  };
  return { story, hosts, cut, within, network: cluster.network };
}

/** A stream resolves with its first response. */
export async function call(
  host: Host,
  { path }: { path: string },
  request: unknown,
  { headers = {}, remoteAddress = 'client:1', isJson = false, timeoutMs, onResponse }: Sender = {},
) {
  const method = host.process!.methods.get(path)!;
  const context: CallContext = {
    path,
    remoteAddress,
    isJson,
    timeoutMs,
    header: (name) => headers[name],
    certificateCommonName: undefined,
    canceled: false,
    onCancel: () => () => {},
  };
  if (method.kind === 'unary') return method.handler(request, context);
  async function* requests() {
    if (request !== undefined) yield request;
    await new Promise(() => {});
  }
  return new Promise((resolve, reject) => {
    const send = (response: unknown): boolean => ((onResponse ?? resolve)(response), true);
    const responses = { send, drained: async () => {}, end() {} };
    if (method.kind === 'serverStream') method.handler(request, context, responses).catch(reject);
    else method.handler(requests(), context, responses).catch(reject);
  });
}

export const put = (host: Host, valueBytes = 1, sender?: Sender) =>
  call(
    host,
    rpc.KVService.put,
    rpc.PutRequest.create({ key: KEY, value: new Uint8Array(valueBytes) }),
    sender,
  );

export const get = (host: Host, serializable = false, sender?: Sender) =>
  call(host, rpc.KVService.range, rpc.RangeRequest.create({ key: KEY, serializable }), sender);
