// Conditions that a healthy cluster should ride out without an election.
import { once } from 'node:events';
import { renameSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { present } from '../../../node/src/foundation/base/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Authority } from '../../../node/src/foundation/platform/testing/certificates.ts';
import type { TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';

/** Stands in front of every member's peer port. */
export class PeerProxy {
  /** For each chunk, in each direction. */
  delayMs: () => number = () => 0;
  private readonly sockets = new Set<Socket>();

  /** Restarts the member behind the proxy. */
  async enclose(member: TestMember): Promise<void> {
    const [inner = 0] = await freePorts(1);
    const { port, protocol } = new URL(member.peerUrl);
    await member.kill();
    const server = createServer({ noDelay: true }, (client) => {
      const upstream = connect({ port: inner, host: '127.0.0.1', noDelay: true });
      this.pass(client, upstream);
      this.pass(upstream, client);
    });
    await once(server.listen(Number(port), '127.0.0.1').unref(), 'listening');
    member.start(['--listen-peer-urls', `${protocol}//127.0.0.1:${inner}`]);
  }

  closeAll(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private pass(from: Socket, to: Socket): void {
    let previous: Promise<unknown> = Promise.resolve();
    const later = (act: () => void): void => {
      previous = Promise.all([previous, sleep(this.delayMs())]).then(act);
    };
    this.sockets.add(from);
    from.on('data', (bytes) => later(() => to.write(bytes)));
    from.on('error', () => {});
    from.once('close', () => {
      this.sockets.delete(from);
      later(() => to.destroy());
    });
  }
}

async function pause(members: readonly TestMember[], stoppedMs: number, runningMs: number) {
  for (const member of members) member.pause();
  await sleep(stoppedMs);
  for (const member of members) member.resume();
  await sleep(runningMs);
}

/** Trusts both CAs, reissues the certificates, and drops the old CA. */
async function rotateAuthority({ certificates }: TestCluster): Promise<void> {
  const files = present(certificates, 'the cluster uses TLS');
  const next = await Authority.create('next');
  const server = await next.issueServer();
  const client = await next.issueClient();
  const steps = [
    { [files.caFile]: readFileSync(files.caFile, 'utf8') + next.pem },
    {
      [files.serverCertFile]: server.certificate,
      [files.serverKeyFile]: server.key,
      [files.clientCertFile]: client.certificate,
      [files.clientKeyFile]: client.key,
    },
    { [files.caFile]: next.pem },
  ];
  for (const step of steps) {
    for (const [path, text] of Object.entries(step)) {
      writeFileSync(`${path}.new`, text);
      renameSync(`${path}.new`, path);
    }
    await sleep(6_000);
  }
}

/** Each is one round, which is repeated. */
export const CONDITIONS: Readonly<
  Record<string, (cluster: TestCluster, proxy: PeerProxy) => Promise<void>>
> = {
  // As a CPU limit does, this stops a process for the rest of each 100 ms period.
  'CPU throttling': ({ members }) => pause(members, 80, 20),
  async 'pauses of 500 ms'({ members }) {
    for (const member of members) await pause([member], 500, 330);
  },
  async 'a round trip of 100 ms with jitter'(_, proxy) {
    proxy.delayMs = () => 25 + 50 * Math.random();
    await sleep(1_000);
    proxy.delayMs = () => 0;
  },
  async 'a proxy that closes connections'(_, proxy) {
    proxy.closeAll();
    await sleep(1_000 + 1_000 * Math.random());
  },
  async 'a proxy that closes new connections too, for 50 ms'(_, proxy) {
    const timer = setInterval(() => proxy.closeAll(), 1);
    await sleep(50);
    clearInterval(timer);
    await sleep(3_000);
  },
  'CA rotation': rotateAuthority,
};
