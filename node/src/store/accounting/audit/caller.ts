// The client as it appears in records. It is the same for all calls on a connection, so it is
// formatted once.
import { BoundedCache, type CallContext } from '../../../foundation/base/index.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { Fragment } from './bytes.ts';
import { quoted } from './texts.ts';

/** About as many as there are verbs. */
const MAX_BEGINNINGS = 50;
/** A fragment's objects, and its verb. */
const FRAGMENT_BYTES = 300;

export class Caller {
  /** '' if authentication is disabled or the client is not logged in. */
  readonly user: string;
  readonly certificate: string;
  readonly agent: string | undefined;
  /** The headers of the last call, which can be large, and the request ID that they contained. */
  headers: WeakRef<object> | undefined = undefined;
  requestId = '';
  /** Record fields, each with a trailing comma. */
  private readonly text: string;
  private readonly beginnings = new Map<string, Fragment>();

  constructor(user: string, certificate: string, agent: string | undefined, text: string) {
    this.user = user;
    this.certificate = certificate;
    this.agent = agent;
    this.text = text;
  }

  /** The name that rules match: the user, or else the certificate's common name. */
  get name(): string {
    return this.user || this.certificate;
  }

  /** Its size once it has used every verb. A fragment has its text as a string and as bytes. */
  get maxBytes(): number {
    return MAX_BEGINNINGS * (FRAGMENT_BYTES + 2 * Buffer.byteLength(this.text));
  }

  /** The record's fields up to the request ID. */
  beginningFor(verb: string): Fragment {
    let piece = this.beginnings.get(verb);
    if (piece === undefined) {
      piece = new Fragment(`${this.text}"verb":"${verb}","requestId":"`);
      this.beginnings.set(verb, piece);
    }
    return piece;
  }
}

/** Enough for about 1,000 callers. */
const CACHE_BYTES = 24 * 1024 * 1024;
const MAX_REQUEST_ID_LENGTH = 128;

export class Callers {
  private readonly known = new BoundedCache<Caller>(CACHE_BYTES, (caller) => caller.maxBytes);

  of({ call, user }: Pick<ClientRequest, 'call' | 'user'>): Caller {
    const known = this.known.get(call.remoteAddress);
    const isSame = call.headers !== undefined && known?.headers?.deref() === call.headers;
    if (isSame && known?.user === user) return known;
    const caller = this.find(call, user, known);
    caller.headers = call.headers && new WeakRef(call.headers);
    caller.requestId = clientRequestIdOf(call);
    return caller;
  }

  private find(call: CallContext, user: string, known: Caller | undefined): Caller {
    const { remoteAddress } = call;
    const certificate = call.certificateCommonName ?? '';
    const isJson = call.isJson === true;
    const agent = call.header(isJson ? 'grpcgateway-user-agent' : 'user-agent');
    const isSame = known?.user === user && known.certificate === certificate;
    if (isSame && !isJson && known.agent === agent) return known;
    const text = [
      user === '' ? '' : `"user":${quoted(user)},`,
      certificate === '' ? '' : `"certificate":${quoted(certificate)},`,
      `"address":${quoted(remoteAddress)},`,
      agent === undefined ? '' : `"agent":${quoted(agent)},`,
      isJson ? '"via":"json",' : '',
    ].join('');
    const caller = new Caller(user, certificate, agent, text);
    // JSON and gRPC calls can share a connection.
    if (!isJson) this.known.set(remoteAddress, caller);
    return caller;
  }
}

/** Returns the client's own request ID, escaped but unquoted, or '' if it sent none. */
function clientRequestIdOf(call: CallContext): string {
  const given = call.header('x-request-id');
  return given === undefined ? '' : quoted(given.slice(0, MAX_REQUEST_ID_LENGTH)).slice(1, -1);
}
