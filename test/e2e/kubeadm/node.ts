// A root shell on a kind node.
import assert from 'node:assert/strict';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { run, type Outcome } from '../../support/process.ts';

export const LIMIT_MS = 10 * 60_000;

/** There is no registry, so a pull only checks that the node has the image. */
const PRELUDE = `set -euo pipefail
export KUBECONFIG=/etc/kubernetes/admin.conf
cd
crictl() {
  if [ "$1" = pull ]; then command crictl inspecti "$2" >/dev/null; else command crictl "$@"; fi
}
`;

function stdoutOf({ code, stdout, stderr }: Outcome, command: string): string {
  const output = `${stdout.slice(-1_200)}${stderr.slice(-1_800)}`;
  assert.equal(code, 0, `${command.slice(0, 600)}\nexited with status ${code}:\n${output}`);
  return stdout.trimEnd();
}

export class Node {
  /** The name of the container, the host and the Node object. */
  readonly name: string;

  constructor(name: string) {
    this.name = name;
  }

  /** Runs a Bash script that stops at its first failure, whatever its exit status. */
  try(script: string, input?: string): Promise<Outcome> {
    const args = ['exec', '--interactive', this.name, 'bash', '-c', `${PRELUDE}${script}`];
    return run('docker', args, { timeoutMs: LIMIT_MS, ...(input !== undefined && { input }) });
  }

  /**
   * Returns the script's stdout.
   * @throws AssertionError if it fails
   */
  async run(script: string, input?: string): Promise<string> {
    return stdoutOf(await this.try(script, input), `on ${this.name}: ${script}`);
  }

  /** Repeats the script until it succeeds, and returns its stdout. */
  until(script: string): Promise<string> {
    const attempt = () => this.run(`(${script}\n) || { sleep 1; exit 1; }`);
    return eventually(script, attempt, LIMIT_MS / 2);
  }

  async write(path: string, text: string): Promise<void> {
    await this.run(`mkdir -p "$(dirname '${path}')" && cat > '${path}'`, text);
  }

  /** Creates or updates the objects, and retries while the API server is starting. */
  async apply(...objects: readonly object[]): Promise<void> {
    const list = { apiVersion: 'v1', kind: 'List', items: objects };
    await this.write('objects.json', JSON.stringify(list));
    await this.until('kubectl apply -f objects.json');
  }

  /** The member's URL for clients on other machines. */
  async clientUrl(): Promise<string> {
    const flag = `grep -oP -- '--advertise-client-urls=\\K.*' /etc/kubernetes/manifests/etcd.yaml`;
    return this.run(flag);
  }

  /** Runs a program in the etcd container, without the API server. */
  inEtcd(command: string): Promise<string> {
    return this.until(`crictl exec "$(crictl ps --quiet --name '^etcd$')" ${command}`);
  }

  /** etcdctl with kubeadm's certificates. */
  etcdctl(args: string, port = 2379): Promise<string> {
    const pki = '/etc/kubernetes/pki/etcd';
    const tls = `--cacert ${pki}/ca.crt --cert ${pki}/server.crt --key ${pki}/server.key`;
    return this.inEtcd(`etcdctl --endpoints https://127.0.0.1:${port} ${tls} ${args}`);
  }
}
