// A kube-apiserver without nodes or controllers, from KUBERNETES_CACHE or PATH. It needs no root.
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cacheDirectory, findProgram } from '../conformance/lib/paths.ts';
import { freePorts } from '../../node/src/platform/testing/ports.ts';
import { Background, run } from '../conformance/lib/process.ts';
import { eventually } from '../../node/src/platform/testing/waiting.ts';

const binDir = join(
  process.env['KUBERNETES_CACHE'] ?? join(dirname(cacheDirectory), 'kubernetes-1.36.3'),
  'bin',
);

export const kubernetesProgram = (name: string): string => findProgram(name, binDir);

export function exitWithoutApiServer(): void {
  if (existsSync(findProgram('kube-apiserver', binDir))) return;
  console.log(`skipped: kube-apiserver is neither on PATH nor in ${binDir}`);
  process.exit(0);
}

export class ApiServer implements AsyncDisposable {
  readonly #process: Background;
  readonly #connection: readonly string[];

  private constructor(process: Background, connection: readonly string[]) {
    this.#process = process;
    this.#connection = connection;
  }

  /** @param flags include the --etcd-* flags */
  static async start(directory: string, flags: readonly string[]): Promise<ApiServer> {
    mkdirSync(directory, { recursive: true });
    const token = randomBytes(16).toString('hex');
    const [port] = await freePorts(1);
    const signingKey = join(directory, 'service-account.key');
    const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    writeFileSync(signingKey, privateKey.export({ type: 'pkcs8', format: 'pem' }));
    const tokenFile = join(directory, 'tokens.csv');
    writeFileSync(tokenFile, `${token},admin,admin,system:masters\n`);
    const args = [
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      // The reconciler rejects a loopback address.
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--cert-dir=${directory}`,
      `--token-auth-file=${tokenFile}`,
      '--authorization-mode=RBAC',
      '--service-cluster-ip-range=10.96.0.0/24',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${signingKey}`,
      `--service-account-signing-key-file=${signingKey}`,
      ...flags,
    ];
    const logFile = join(directory, 'kube-apiserver.log');
    const server = new ApiServer(
      new Background(findProgram('kube-apiserver', binDir), args, { logFile }),
      [
        '--kubeconfig=/dev/null',
        `--cache-dir=${join(directory, 'kubectl')}`,
        `--server=https://127.0.0.1:${port}`,
        `--certificate-authority=${join(directory, 'apiserver.crt')}`,
        `--token=${token}`,
      ],
    );
    try {
      const isReady = () => server.kubectl(['get', 'namespace', 'default']);
      await eventually(`kube-apiserver (see ${logFile})`, isReady, 300_000);
      return server;
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** Returns stdout. @throws Error unless it exits with status 0 */
  async kubectl(args: readonly string[], input?: string): Promise<string> {
    const options = { timeoutMs: 120_000, ...(input !== undefined && { input }) };
    const outcome = await run(
      findProgram('kubectl', binDir),
      [...this.#connection, ...args],
      options,
    );
    if (outcome.code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${outcome.stderr}`);
    return outcome.stdout;
  }

  /** Serves the API without TLS or credentials until this process exits. @returns its URL */
  async proxy(user?: string): Promise<string> {
    const args = [...this.#connection, 'proxy', '--port=0', ...(user ? [`--as=${user}`] : [])];
    const proxy = new Background(findProgram('kubectl', binDir), args);
    const output = await proxy.until((text) => /:\d+\n/.test(text), 120_000);
    return `http://${output.trim().split(' ').at(-1)}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop('SIGKILL');
  }
}
