// A client that mounts a Secret, reloads it late, and opens a new connection for every request.
import { request } from 'node:https';
import { connect } from 'node:http2';
import { messageOf } from '../../../node/src/base/index.ts';
import type { KubernetesApi } from '../../../node/src/kubernetes/index.ts';
import { sleep } from '../../../node/src/platform/testing/waiting.ts';
import type { Side } from '../../integration/tls/mounted-directory.ts';
import { hostOf, sideIn, type MemberPod } from './pods.ts';

const optionsOf = ({ pair, trust }: Side) => ({ ca: trust, cert: pair.certificate, key: pair.key });

/** A Put of `/shop/a`. The project's client would hide a failure by retrying. */
const PUT = Buffer.from('\0\0\0\0\x09\x0a\x07/shop/a', 'latin1');
/** The store is busy or elects a leader, which says nothing about certificates. */
const UNAVAILABLE = '14';

/** Resolves with '' if the member has accepted the certificate and its user, or else with the error. */
export function attempt(side: Side, ordinal = 0): Promise<string> {
  const session = connect(`https://${hostOf(ordinal)}:2379`, optionsOf(side));
  return new Promise<string>((resolve) => {
    const fail = (error: unknown) => resolve(messageOf(error));
    const end = ({ 'grpc-status': status, 'grpc-message': message }: Record<string, unknown>) => {
      if (status === '0' || status === UNAVAILABLE) resolve('');
      else if (status !== undefined) resolve(decodeURIComponent(String(message)));
    };
    const headers = { 'content-type': 'application/grpc', te: 'trailers' };
    session
      .on('error', fail)
      .request({ ':method': 'POST', ':path': '/etcdserverpb.KV/Put', ...headers })
      .on('error', fail)
      .on('response', end)
      .on('trailers', end)
      .on('close', () => resolve('the connection was closed'))
      .resume()
      .end(PUT);
  }).finally(() => session.destroy());
}

/** Members keep their streams open, so this shows whether they could open new ones. */
function attemptAsPeer(side: Side, ordinal: number): Promise<string> {
  return new Promise((resolve) => {
    const url = `https://${hostOf(ordinal)}:2380/version`;
    // Like a member, it accepts an intermediate CA as a trust anchor.
    const options = { ...optionsOf(side), allowPartialTrustChain: true, agent: false };
    request(url, options, (response) => {
      response.resume();
      resolve('');
    })
      .on('error', (error) => resolve(messageOf(error)))
      .end();
  });
}

export class Application {
  requests = 0;
  readonly failures: string[] = [];
  private readonly name: string;
  private isStopped = false;
  private readonly running: Promise<void>;

  private constructor(
    name: string,
    members: readonly MemberPod[],
    send: (to: MemberPod) => Promise<string>,
  ) {
    this.name = name;
    this.running = this.keepSending(members, send);
  }

  /** It reloads the Secret every `reloadMs`. */
  static mounting(
    api: KubernetesApi,
    members: readonly MemberPod[],
    secret: string,
    reloadMs: number,
  ) {
    let [side, loadedMs]: [Side | undefined, number] = [undefined, 0];
    return new Application(`Secret ${secret}`, members, async ({ ordinal }) => {
      if (Date.now() - loadedMs >= reloadMs)
        [side, loadedMs] = [(await sideIn(api, secret)) ?? side, Date.now()];
      return side === undefined ? 'it has no certificate' : attempt(side, ordinal);
    });
  }

  /**
   * It dials each member with the peer certificate that the next one has mounted. Like a member, it
   * ignores a Secret with a retired CA, and keeps its certificate while the Secret has none.
   */
  static asPeer(members: readonly MemberPod[], retiredCas: readonly string[]): Application {
    const loaded = new Map<MemberPod, Side>();
    return new Application('a peer', members, async ({ ordinal }) => {
      for (const member of members) {
        const { peer: mounted } = member;
        if (mounted === undefined || retiredCas.some((ca) => mounted.trust.includes(ca))) continue;
        const pair = mounted.pair.certificate === '' ? loaded.get(member)?.pair : mounted.pair;
        if (pair !== undefined) loaded.set(member, { ...mounted, pair });
      }
      const next = members[(ordinal + 1) % members.length]!;
      const [isReady, peer] = [next.isReady, loaded.get(next)];
      return isReady && peer !== undefined ? attemptAsPeer(peer, ordinal) : '';
    });
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.running;
  }

  private async keepSending(
    members: readonly MemberPod[],
    send: (to: MemberPod) => Promise<string>,
  ): Promise<void> {
    for (let turn = 0; !this.isStopped; turn++) {
      const member = members[turn % members.length]!;
      await sleep(400);
      if (!member.isReady) continue;
      const problem = await send(member);
      this.requests++;
      const time = new Date().toISOString();
      if (problem !== '')
        this.failures.push(`${time} ${this.name} to ${member.ordinal}: ${problem}`);
    }
  }
}
