// Members with a TLS policy (--tls-dir), each with its own directory, like pods.
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Authority } from '../../../node/src/foundation/platform/testing/certificates.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { TestMember } from '../../support/member.ts';
import { oracle } from '../../support/paths.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { MountedDirectory, type MountedContent, type Policy } from './mounted-directory.ts';

export const ETCDCTL = oracle('etcdctl');
export const PEER_NAME = 'demo-peer';

/** GET /probe/tls. */
export interface TlsReport {
  readonly memberId: string;
  readonly policy: Policy | null;
  readonly advertise: { readonly peer: string[]; readonly client: string[] };
  readonly server: { readonly leaf: string; readonly trust: string[]; readonly notAfter: string };
  readonly peer: { readonly leaf: string; readonly trust: string[]; readonly notAfter: string };
  readonly knownAdvertise: { readonly peer: Record<string, string[]> };
  readonly dialed: { readonly peer: Record<string, string | null> };
}

export interface LiveMember extends TestMember {
  readonly directory: MountedDirectory;
  readonly probeUrl: string;
}

/** A user's PEM files, which can be replaced. */
export interface UserFiles {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

export class LiveCluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'binnacle-live-tls-'));
  readonly members: LiveMember[] = [];

  /** Starts `count` members whose directories initially hold `content`. */
  static async start(count: number, content: MountedContent): Promise<LiveCluster> {
    const cluster = new LiveCluster();
    const ports = await freePorts(3 * count);
    const peerUrl = (index: number): string => `http://127.0.0.1:${ports[3 * index]}`;
    const names = Array.from({ length: count }, (_, index) => `m${index}`);
    const initial = names.map((name, index) => `${name}=${peerUrl(index)}`).join(',');
    names.forEach((name, index) => {
      const directory = new MountedDirectory(join(cluster.directory, `${name}-tls`));
      directory.update(content);
      const clientUrl = `http://127.0.0.1:${ports[3 * index + 1]}`;
      const probeUrl = `http://127.0.0.1:${ports[3 * index + 2]}`;
      const dataDir = join(cluster.directory, name);
      const logFile = join(cluster.directory, `${name}.log`);
      const args = [
        ...['--name', name, '--data-dir', dataDir, '--initial-cluster', initial],
        ...['--listen-client-urls', clientUrl, '--advertise-client-urls', clientUrl],
        ...['--listen-peer-urls', peerUrl(index), '--initial-advertise-peer-urls', peerUrl(index)],
        ...['--listen-metrics-urls', probeUrl, '--tls-dir', directory.path],
        ...['--peer-cert-allowed-cn', PEER_NAME, '--log-level', 'debug'],
      ];
      const described = { name, dataDir, logFile, clientUrl, peerUrl: peerUrl(index) };
      const member = Object.assign(new TestMember(described, args), { directory, probeUrl });
      cluster.members.push(member);
    });
    for (const member of cluster.members) member.start();
    return cluster;
  }

  member(index: number): LiveMember {
    const member = this.members[index];
    if (member === undefined) throw new Error(`no member ${index}`);
    return member;
  }

  /** Client URLs under `scheme`. */
  endpoints(scheme: 'http' | 'https' = 'http'): string[] {
    return this.members.map(({ clientUrl }) => clientUrl.replace(/^http:/, `${scheme}:`));
  }

  async report(member: LiveMember): Promise<TlsReport> {
    const response = await fetch(`${member.probeUrl}/probe/tls`);
    return (await response.json()) as TlsReport; // the tests check its contents
  }

  /** Resolves once `condition` holds for every running member's report. */
  async untilAll(what: string, condition: (report: TlsReport) => boolean): Promise<void> {
    for (const member of this.members.filter((one) => one.isRunning)) {
      await eventually(
        `${what} on ${member.name}`,
        async () => condition(await this.report(member)),
        50_000,
      ).catch((error: unknown) => {
        throw new Error(`${String(error)}; its log ends:\n${this.log(member).slice(-3_000)}`);
      });
    }
  }

  /** Gives all members a policy, and waits until each has applied it and knows all the new URLs. */
  async follow(policy: Policy): Promise<void> {
    for (const { directory } of this.members) directory.update({ policy });
    await this.untilFollowed(policy);
  }

  async untilFollowed(policy: Policy): Promise<void> {
    const isRight = (url: string): boolean => url.startsWith(`${policy.advertise}:`);
    await this.untilAll(`policy ${JSON.stringify(policy)}`, (report) => {
      const urls = [
        ...Object.values(report.knownAdvertise.peer).flat(),
        ...report.advertise.client,
      ];
      return report.policy?.accept === policy.accept && urls.length > 0 && urls.every(isRight);
    });
  }

  log(member: LiveMember): string {
    return readFileSync(member.logFile, 'utf8');
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/**
 * Writes a client certificate from `authority` and its trusted CAs, overwriting any with the same
 * name.
 */
export async function writeUser(
  directory: string,
  authority: Authority,
  trust = authority.pem,
): Promise<UserFiles> {
  const { certificate, key } = await authority.issueClient('root');
  const write = (name: string, text: string): string => {
    const path = join(directory, name);
    writeFileSync(path, text);
    return path;
  };
  return {
    caFile: write('user-ca.crt', trust),
    keyFile: write('user.key', key),
    certFile: write('user.crt', certificate),
  };
}

/** Runs etcdctl. Rejects with its output if it fails, which takes 2 s of retries. */
export async function etcdctl(
  endpoints: readonly string[],
  user: UserFiles | undefined,
  ...words: string[]
): Promise<string> {
  const tls =
    user === undefined
      ? []
      : ['--cacert', user.caFile, '--cert', user.certFile, '--key', user.keyFile];
  const args = ['--endpoints', endpoints.join(','), ...tls, '--command-timeout', '2s', ...words];
  const { stdout } = await promisify(execFile)(ETCDCTL, args, { timeout: 10_000 });
  return stdout;
}
