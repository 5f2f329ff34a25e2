// The directory of a declared client, .binnacle/clients/NAME. It has the entries of its Secret on
// Kubernetes.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { kitClientsOf, type ClusterConfig } from '../../operations/cluster-config/index.ts';
import type { KitClient } from '../../operations/kubernetes/index.ts';
import { issueLeaf, readAuthority, reasonToIssue, type Pair } from '../../foundation/pki/index.ts';
import { secretEntries, type Account } from '../../operations/reconcile/index.ts';
import { PRIVATE_MODE, readIfThere, writeChanged } from './files.ts';
import type { ClientConnection } from './member-flags.ts';
import type { Paths } from './paths.ts';
import { digestOf, readRotations } from './rotation-file.ts';

export interface ClientFiles {
  readonly paths: Paths;
  /** The root client's. */
  readonly access: ClientConnection;
  readonly client: KitClient;
  readonly account: Account;
  readonly config: ClusterConfig;
}

export async function writeClientFiles(wanted: ClientFiles): Promise<void> {
  const { paths, access, client, account } = wanted;
  const directory = paths.clientDir(client.name);
  const ca = access.caFile === undefined ? undefined : fs.readFileSync(access.caFile, 'utf8');
  const files = secretEntries({ ...client.secret, mountPath: directory }, account, {
    endpoints: access.endpoints.join(','),
    ca,
    ...(ca !== undefined && (await certificateOf(wanted))),
    logsIn: ca === undefined,
  });
  fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeChanged([...files].map(([name, text]) => [join(directory, name), text, PRIVATE_MODE]));
  removeOthers(directory, [...files.keys()]);
}

/** What the declared clients that have a certificate find in their directories. */
export function clientCertificates(paths: Paths, config: ClusterConfig) {
  return kitClientsOf(config).flatMap(({ name, secret: { keys } }) => {
    const read = (file: string) => readIfThere(join(paths.clientDir(name), file));
    const certificate = read(keys.certificate);
    return certificate ? [{ name, ca: read(keys.ca), digest: digestOf(certificate) }] : [];
  });
}

export function removeOthers(directory: string, kept: readonly string[]): void {
  for (const name of fs.existsSync(directory) ? fs.readdirSync(directory) : [])
    if (!kept.includes(name)) fs.rmSync(join(directory, name), { recursive: true });
}

async function certificateOf(files: ClientFiles): Promise<Pair> {
  const { paths, client, account, config } = files;
  const lifetimeDays = config.tls.certificateLifetimeDays;
  const { keys } = client.secret;
  const read = (name: string) => readIfThere(join(paths.clientDir(client.name), name)) ?? '';
  const found = { certificate: read(keys.certificate), key: read(keys.key) };
  const key = fs.readFileSync(paths.caKeyFile, 'utf8');
  const certificate = fs.readFileSync(paths.caFile, 'utf8');
  const authority = await readAuthority({ certificate, key });
  const usages = ['client'] as const;
  const wanted = { commonName: account.user, subjectNames: [], usages, lifetimeDays };
  const now = new Date();
  const isDue =
    readRotations(paths, config).outdated.includes(digestOf(found.certificate)) ||
    reasonToIssue(found, [authority.certificate], wanted, now) !== undefined;
  return isDue ? issueLeaf(authority, wanted, now) : found;
}
