// Control plane nodes as plain processes: each has kubeadm's files in a directory of its own, and a
// member started as `etcd`.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parse } from 'yaml';
import { BINARY } from '../../support/binary.ts';
import { startCluster, type ClusterOptions, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';

/** A member uses its node's certificate directory from its second start on. */
export async function startNodes(options: ClusterOptions) {
  const cluster = await startCluster({
    ...options,
    tls: true,
    place(index, directory) {
      const link = join(directory, 'etcd');
      if (index === 0) symlinkSync(BINARY, link);
      const ca = join(directory, `node-m${index + 1}/pki/etcd/ca.crt`);
      const script = `shift; [ ! -e ${ca} ] || set -- "$@" --trusted-ca-file=${ca}; exec "$0" "$@"`;
      const command = ['sh', '-c', script, link];
      return { ...options.place?.(index, directory), launch: () => ({ command }) };
    },
  });
  return { cluster, nodes: cluster.members.map((member) => new TestNode(cluster, member)) };
}

export class TestNode {
  readonly member: TestMember;
  /** Stands for /etc/kubernetes. */
  readonly directory: string;
  /** The agent's output. */
  log = '';
  #agent: ChildProcess | undefined;

  constructor({ directory, certificates }: TestCluster, member: TestMember) {
    this.member = member;
    this.directory = join(directory, `node-${member.name}`);
    for (const name of ['pki/etcd', 'manifests', 'binnacle'])
      mkdirSync(join(this.directory, name), { recursive: true });
    const files = {
      'ca.crt': certificates!.caFile,
      'peer.crt': certificates!.serverCertFile,
      'peer.key': certificates!.serverKeyFile,
      'healthcheck-client.crt': certificates!.clientCertFile,
      'healthcheck-client.key': certificates!.clientKeyFile,
    };
    for (const [name, source] of Object.entries(files))
      copyFileSync(source, join(this.directory, 'pki/etcd', name));
    const flags = [
      `--initial-advertise-peer-urls=${member.peerUrl}`,
      `--listen-client-urls=${member.clientUrl}`,
      `--name=${member.name}`,
      `--trusted-ca-file=${this.directory}/pki/etcd/ca.crt`,
    ];
    this.write('manifests/etcd.yaml', flags.map((flag) => `    - ${flag}\n`).join(''));
  }

  get #environment() {
    return { BINNACLE_KUBERNETES_DIR: this.directory, AWS_EC2_METADATA_DISABLED: 'true' };
  }

  write(name: string, text: string): void {
    writeFileSync(join(this.directory, name), text);
  }

  /** Not in the checkout, where a cluster of `npm start` would take precedence over the node's. */
  run(...args: string[]) {
    return runBinnacle(args, this.#environment, 120_000, undefined, this.directory);
  }

  /** Returns stdout. */
  async succeed(...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.run(...args);
    expect(code, `binnacle ${args.join(' ')}\n${stdout}${stderr}`).toBe(0);
    return stdout;
  }

  /** Installs the generated manifest and runs its command, as the kubelet would. */
  startAgent(generated: string): void {
    const status = `--status-file=${this.directory}/status.json`;
    const manifest = readFileSync(generated, 'utf8').replace(
      /^( *- )backup-agent$/m,
      `$&\n$1${status}`,
    );
    this.write('manifests/binnacle-backup.yaml', manifest);
    const { spec } = parse(manifest) as { spec: { containers: { command: string[] }[] } };
    const env = { ...process.env, ...this.#environment };
    this.#agent = spawn(BINARY, spec.containers[0]!.command.slice(1), {
      cwd: this.directory,
      env,
      detached: true,
    });
    for (const stream of [this.#agent.stdout, this.#agent.stderr])
      stream?.on('data', (chunk: Buffer) => (this.log += chunk.toString()));
  }

  /** Signals only the agent, as a container runtime does. Resolves with its exit status. */
  async stopAgent(): Promise<number | null> {
    const agent = this.#agent!;
    this.#agent = undefined;
    agent.kill('SIGTERM');
    await once(agent, 'close');
    return agent.exitCode;
  }

  /** Kills the agent with its children, and the member. */
  async lose(): Promise<void> {
    if (this.#agent?.exitCode === null) process.kill(-this.#agent.pid!, 'SIGKILL');
    this.#agent = undefined;
    await this.member.kill();
  }
}
