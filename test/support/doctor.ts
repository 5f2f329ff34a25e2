// Runs `binnacle doctor` against a test cluster.
import type { TestCluster } from './cluster.ts';
import { runBinnacle } from './run-binnacle.ts';
import { eventually } from '../../node/src/foundation/platform/testing/waiting.ts';

/** Waits until doctor fails with a member in this state, and returns the finding's text. */
export function doctorFinding(
  { endpoints, clientTls }: TestCluster,
  state: string,
): Promise<string> {
  const { caFile, certFile, keyFile } = clientTls ?? {};
  const tls = clientTls ? [`--cacert=${caFile}`, `--cert=${certFile}`, `--key=${keyFile}`] : [];
  return eventually(`doctor to report ${state}`, async () => {
    const { code, stdout } = await runBinnacle([
      'doctor',
      `--endpoints=${endpoints.join()}`,
      '-w',
      'json',
      ...tls,
    ]);
    const found = (JSON.parse(stdout) as { state?: string; what: string }[]).find(
      (one) => one.state === state,
    );
    if (found === undefined || code !== 1) throw new Error(`status ${code}: ${stdout}`);
    return found.what;
  });
}
