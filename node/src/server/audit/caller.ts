// The client that makes a call, as records tell it: the same for all calls of a connection, so that it is put into words once.
import type { CallContext } from '../../base/index.ts';
import { Piece } from './bytes.ts';
import { quoted } from './texts.ts';

export class Caller {
  /** '' while authentication is off, and for a client that did not log in. */
  readonly user: string;
  readonly certificate: string;
  readonly agent: string | undefined;
  /** What the last call came with, and the id that it gave itself. */
  headers: object | undefined = undefined;
  requestId = '';
  /** Fields of a record, each with a comma behind it. */
  private readonly text: string;
  private readonly beginnings = new Map<string, Piece>();

  constructor(user: string, certificate: string, agent: string | undefined, text: string) {
    this.user = user;
    this.certificate = certificate;
    this.agent = agent;
    this.text = text;
  }

  /** What rules go by: the user, or who the certificate names. */
  get name(): string {
    return this.user || this.certificate;
  }

  /** Up to the request's id. */
  beginningFor(verb: string): Piece {
    let piece = this.beginnings.get(verb);
    if (piece === undefined) {
      piece = new Piece(`${this.text}"verb":"${verb}","requestId":"`);
      this.beginnings.set(verb, piece);
    }
    return piece;
  }
}

/** Each with the headers of its last call, which may be long. */
const MAX_REMEMBERED = 1_000;
const MAX_REQUEST_ID_LENGTH = 128;

export class Callers {
  private readonly nameOf: (call: CallContext) => string;
  private readonly known = new Map<string, Caller>();

  constructor(nameOf: (call: CallContext) => string) {
    this.nameOf = nameOf;
  }

  of(call: CallContext): Caller {
    const user = this.nameOf(call);
    const known = this.known.get(call.remoteAddress);
    const isSame = known?.headers !== undefined && known.headers === call.headers;
    if (isSame && known.user === user) return known;
    const caller = this.find(call, user, known);
    caller.headers = call.headers;
    caller.requestId = givenIdOf(call);
    return caller;
  }

  private find(call: CallContext, user: string, known: Caller | undefined): Caller {
    const { remoteAddress } = call;
    const certificate = call.certificateCommonName ?? '';
    const agent = call.header('user-agent');
    if (known?.agent === agent && known?.user === user && known.certificate === certificate)
      return known;
    const text = [
      user === '' ? '' : `"user":${quoted(user)},`,
      certificate === '' ? '' : `"certificate":${quoted(certificate)},`,
      `"address":${quoted(remoteAddress)},`,
      agent === undefined ? throughGateway(call) : `"agent":${quoted(agent)},`,
    ].join('');
    const caller = new Caller(user, certificate, agent, text);
    if (this.known.size >= MAX_REMEMBERED) this.known.clear();
    // Of calls as JSON each may come from another program.
    if (agent !== undefined) this.known.set(remoteAddress, caller);
    return caller;
  }
}

/** Of the client's own, without quotes; '' where it gives none. */
function givenIdOf(call: CallContext): string {
  const given = call.header('x-request-id');
  return given === undefined ? '' : quoted(given.slice(0, MAX_REQUEST_ID_LENGTH)).slice(1, -1);
}

/** Calls as JSON have HTTP's headers under a prefix. */
function throughGateway(call: CallContext): string {
  const agent = call.header('grpcgateway-user-agent');
  const isJson = (agent ?? call.header('grpcgateway-host')) !== undefined;
  return `${agent === undefined ? '' : `"agent":${quoted(agent)},`}${isJson ? '"via":"json",' : ''}`;
}
