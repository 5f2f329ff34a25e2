// Serves the peer port. A raft route rejects a request by throwing a Rejection, with the status
// that an etcd peer expects. Peers also match the texts of 403 and 412.
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  formatId,
  messageOf,
  NO_MEMBER,
  parseId,
  type MemberId,
} from '../../foundation/base/index.ts';
import { readBody } from '../../foundation/platform/http.ts';
import { Message, MessageType } from '../../foundation/wire/gen/raft.ts';
import { decode } from '../../foundation/wire/index.ts';
import { RAFT_ROUTES } from '../../foundation/wire/peer-routes.ts';
import type { Route } from '../../foundation/wire/route.ts';
import type { Channel } from './channel.ts';
import { MessageDecoder } from './codec/message.ts';
import { escalate, type TransportContext } from './context.ts';
import { declarationsOf, findIncompatibility, headerOf, ROUTER_HEADER } from './headers.ts';
import { allowMethod, sendJson, sendText } from './http-responses.ts';
import { ENVELOPE_LIMIT_BYTES, MAX_INCOMING_SNAPSHOTS } from './limits.ts';
import type { PeerRoute } from './options.ts';
import { SnapshotBody } from './snapshot-body.ts';
import { observeReceive } from './snapshot-events.ts';
import { STREAM_KINDS } from './stream-kind.ts';
import { matches, splitUrl } from './endpoint.ts';

const FORMER_MEMBER =
  'the peer belongs to the cluster as it was before a restore or a recovery. Stop it, or add it again with an empty data directory';

/** Returns the sender's channel. An unknown sender gets one if it has URLs. */
type ChannelOf = (id: MemberId, urls: readonly string[]) => Channel | undefined;
type Serve = (request: IncomingMessage, from: MemberId, response: ServerResponse) => Promise<void>;
type TableEntry = readonly [path: string, serve: PeerRoute];

class Rejection extends Error {
  readonly status: number;

  constructor(status: number, text: string, cause?: unknown) {
    super(text, { cause });
    this.status = status;
  }
}

export class Routes {
  private readonly context: TransportContext;
  private readonly channelOf: ChannelOf;
  private readonly table: readonly TableEntry[];
  private snapshots = 0;

  constructor(context: TransportContext, channelOf: ChannelOf) {
    this.context = context;
    this.channelOf = channelOf;
    const { stream, message, packets, snapshot, clock } = RAFT_ROUTES;
    this.table = [
      this.raftRoute(stream, async (request, _from, response) =>
        this.openStream(request, response),
      ),
      this.raftRoute(message, (request, from) =>
        this.receive(request, from, (body, messages) => messages.push(decode(Message, body))),
      ),
      this.raftRoute(packets, (request, from) =>
        this.receive(request, from, (body, messages) => new MessageDecoder().push(body, messages)),
      ),
      this.raftRoute(snapshot, (request, from) => this.receiveSnapshot(request, from)),
      [clock.path, (_request, response) => this.sendTime(response)],
      ...Object.entries(context.routes ?? {}),
    ];
  }

  readonly serve: PeerRoute = (request, response) => {
    request.on('error', () => {}); // handled by whoever reads the body
    const path = pathOf(request);
    const route = this.table.find(([pattern]) => matches(pattern, path))?.[1];
    if (route === undefined) sendText(response, 404, '404 page not found');
    else route(request, response);
  };

  private sendTime(response: ServerResponse): void {
    sendJson(response, 200, { OK: true, Now: new Date(this.context.clock.wallMs()).toISOString() });
  }

  private raftRoute(route: Route, serve: Serve): TableEntry {
    const { context } = this;
    const run: Serve = async (request, from, response) => {
      const problem = findIncompatibility(request.headers, context);
      if (problem !== undefined) throw new Rejection(412, problem.text, problem.detail);
      if (context.handlers.isFormerMember?.(from, declarationsOf(request.headers)) === true)
        throw new Rejection(412, 'cluster ID mismatch', FORMER_MEMBER);
      const urls = headerOf(request.headers, 'x-peerurls').split(',').filter(isPeerUrl);
      if (from !== NO_MEMBER && !context.handlers.isIdRemoved(from)) this.channelOf(from, urls);
      await serve(request, from, response);
      if (request.method === 'POST') response.writeHead(204).end();
    };
    const handle: PeerRoute = (request, response) => {
      if (!allowMethod(request, response, route)) return;
      const from = parseId(headerOf(request.headers, 'x-server-from')) ?? NO_MEMBER;
      response.setHeader('X-Server-Version', context.serverVersion);
      response.setHeader('X-Etcd-Cluster-ID', formatId(context.clusterId));
      run(request, from, response).catch((error: unknown) => {
        escalate(error);
        const { status, message, cause } = error instanceof Rejection ? error : notProcessed(error);
        const fields = { path: request.url, error: messageOf(cause ?? message) };
        context.warn(`rejected a peer request: ${message}`, from, fields);
        if (status === 400) context.metrics.receivedFailure?.(request.socket.remoteAddress ?? '');
        if (status === 403) sendJson(response, status, { message });
        // The sender logs why a snapshot failed, such as a full disk.
        else if (route === RAFT_ROUTES.snapshot && status !== 412 && cause instanceof Error)
          sendText(response, status, `${message} (${cause.message})`);
        else sendText(response, status, message);
      });
    };
    return [route.path, handle];
  }

  private openStream(request: IncomingMessage, response: ServerResponse): void {
    const [name, id = '', ...rest] = pathOf(request)
      .slice(RAFT_ROUTES.stream.path.length)
      .split('/');
    const kind = STREAM_KINDS.find((one) => one === name);
    const from = parseId(id);
    if (kind === undefined || rest.length > 0) throw new Rejection(404, 'unknown stream type');
    if (from === undefined) throw new Rejection(404, 'the path does not end in a member ID');
    if (this.context.handlers.isIdRemoved(from)) throw new Rejection(410, 'removed member');
    const channel = this.channelOf(from, []);
    if (channel?.isMember !== true) throw new Rejection(404, 'the sender is not a known member');
    const to = headerOf(request.headers, 'x-raft-to');
    if (to !== formatId(this.context.memberId))
      throw new Rejection(412, 'to field mismatch', `the stream is meant for member ${to}`);
    if (request.httpVersion !== '1.1') throw new Rejection(505, 'HTTP/1.1 is required');
    response.writeHead(200, { 'Transfer-Encoding': 'chunked' });
    response.flushHeaders();
    // From here on, the stream does the chunk framing and bypasses node:http.
    channel.attach(kind, request.socket, headerOf(request.headers, ROUTER_HEADER) === '1');
  }

  private async receive(
    request: IncomingMessage,
    from: MemberId,
    parse: (body: Uint8Array, messages: Message[]) => unknown,
  ): Promise<void> {
    const { clock, handlers, metrics, linkTimeoutMs } = this.context;
    const timer = clock.after(linkTimeoutMs, () => request.destroy());
    const messages: Message[] = [];
    try {
      const body = await readBody(request, ENVELOPE_LIMIT_BYTES);
      parse(body, messages);
      metrics.receivedBytes?.(from, body.length);
    } catch (error) {
      throw new Rejection(400, 'the body is not a valid Raft message', error);
    } finally {
      timer.cancel();
    }
    for (const message of messages) this.admit(message);
    handlers.process(messages, from, 'post');
  }

  private async receiveSnapshot(request: IncomingMessage, from: MemberId) {
    const { context } = this;
    if (this.snapshots >= MAX_INCOMING_SNAPSHOTS)
      throw new Rejection(503, 'too many snapshots are being received');
    this.snapshots++;
    const body = new SnapshotBody(request, context.clock);
    try {
      const message = await body.message().catch((error: unknown) => {
        throw new Rejection(400, 'the snapshot does not start with a valid Raft message', error);
      });
      const index = message.snapshot?.metadata?.index;
      if (message.type !== MessageType.MsgSnap || index === undefined)
        throw new Rejection(400, 'the first message is not a snapshot');
      this.admit(message);
      await observeReceive(context, message, async () => {
        await context.handlers.saveDatabaseSnapshot(message.from, body.rest(), index);
        body.assertEnded();
        return body.receivedBytes;
      });
      context.metrics.receivedBytes?.(message.from, body.receivedBytes);
      context.handlers.process([message], from, 'post');
    } finally {
      this.snapshots--;
      body.close();
      // After an early rejection the sender may still be writing. Closing at once would reset the
      // connection before it has read the reason.
      if (!request.complete) {
        const timer = context.clock.after(context.linkTimeoutMs, () => request.destroy());
        request.socket.once('close', () => timer.cancel());
      }
    }
  }

  /** 403 stops the sender permanently, so only a removed member gets it. */
  private admit(message: Message): void {
    if (this.context.handlers.isIdRemoved(message.from))
      throw new Rejection(403, 'cannot process message from removed member');
    if (!this.context.admits(message))
      throw notProcessed(`the message is meant for member ${formatId(message.to)}`);
  }
}

const notProcessed = (cause: unknown) =>
  new Rejection(500, 'the Raft message was not delivered', cause);
const pathOf = ({ url }: IncomingMessage): string => splitUrl(url).path;
const isPeerUrl = (url: string): boolean => /^(http|unix)s?:$/.test(URL.parse(url)?.protocol ?? '');
