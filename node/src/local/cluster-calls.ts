// The gRPC calls that the supervisor needs.
import { Agent } from 'node:https';
import * as grpc from '@grpc/grpc-js';
import { TlsContext } from '../client/tls-credentials.ts';
import { getText } from '../platform/http.ts';
import { decode, encode, type Method } from '../wire/index.ts';
import {
  AuthService,
  ClusterService,
  MaintenanceService,
  MemberAddRequest,
  MemberListRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MoveLeaderRequest,
  StatusRequest,
  type Member,
  type StatusResponse,
} from '../wire/gen/rpc.ts';
import type { ClientConnection } from './member-flags.ts';

const CALL_TIMEOUT_MS = 5000;
const NEEDS_TOKEN = /user name is empty|invalid auth token|revision of auth store is old/;

/** A connection to one member. Certificates are read once, so recreate it when they change. */
export class MemberConnection {
  private readonly url: URL;
  private readonly client: grpc.Client;
  private readonly agent: Agent | undefined;
  private readonly login: ClientConnection['login'];
  private readonly metadata = new grpc.Metadata();

  constructor(url: string, access: ClientConnection) {
    this.url = new URL(url);
    this.login = access.login;
    const host = this.url.hostname.replace(/^\[|\]$/g, '');
    const { caFile, certFile, keyFile } = access;
    let credentials = grpc.credentials.createInsecure();
    if (caFile !== undefined && certFile !== undefined && keyFile !== undefined) {
      const tls = new TlsContext({ caFile, certFile, keyFile });
      credentials = tls.credentialsFor(host);
      this.agent = new Agent({ keepAlive: true, maxSockets: 1, secureContext: tls.current() });
    }
    this.client = new grpc.Client(this.url.host, credentials, {
      'grpc.initial_reconnect_backoff_ms': 200,
      'grpc.max_reconnect_backoff_ms': 1000,
      'grpc.use_local_subchannel_pool': 1,
    });
  }

  status(timeoutMs = CALL_TIMEOUT_MS): Promise<StatusResponse> {
    return this.call(MaintenanceService.status, StatusRequest.create(), timeoutMs);
  }

  async members(): Promise<Member[]> {
    const request = MemberListRequest.create({ linearizable: true });
    return (await this.call(ClusterService.memberList, request)).members;
  }

  async addLearner(peerUrl: string): Promise<void> {
    const request = MemberAddRequest.create({ peerUrls: [peerUrl], isLearner: true });
    await this.call(ClusterService.memberAdd, request);
  }

  async promote(id: bigint): Promise<void> {
    await this.call(ClusterService.memberPromote, MemberPromoteRequest.create({ id }));
  }

  async remove(id: bigint): Promise<void> {
    await this.call(ClusterService.memberRemove, MemberRemoveRequest.create({ id }));
  }

  /** Must be sent to the leader. */
  async moveLeader(targetId: bigint): Promise<void> {
    const request = MoveLeaderRequest.create({ targetId });
    await this.call(MaintenanceService.moveLeader, request);
  }

  metrics(timeoutMs: number): Promise<string> {
    return getText(new URL('/metrics', this.url), { agent: this.agent, timeout: timeoutMs });
  }

  close(): void {
    this.client.close();
    this.agent?.destroy();
  }

  /** Logs in when the member requires it. A call that was rejected for its token had no effect. */
  private async call<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<Res> {
    try {
      return await this.send(method, request, timeoutMs);
    } catch (error) {
      if (this.login === undefined || !NEEDS_TOKEN.test(String(error))) throw error;
      const { user: name, password } = this.login;
      this.metadata.remove('token');
      const { token } = await this.send(AuthService.authenticate, { name, password });
      this.metadata.set('token', token);
      return this.send(method, request, timeoutMs);
    }
  }

  private send<Req, Res>(
    method: Method<Req, Res>,
    request: Req,
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<Res> {
    return new Promise((resolve, reject) => {
      this.client.makeUnaryRequest(
        method.path,
        (message: Req) => Buffer.from(encode(method.request, message)),
        (bytes: Buffer) => decode(method.response, bytes),
        request,
        this.metadata.clone(),
        { deadline: Date.now() + timeoutMs },
        (error, response) => {
          if (error !== null) reject(new Error(error.details, { cause: error }));
          else if (response === undefined) reject(new Error('received an empty response'));
          else resolve(response);
        },
      );
    });
  }
}
