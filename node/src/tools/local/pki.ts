// Stores the local cluster's CA, one certificate per member (for clients and peers) and a client
// certificate. node/src/foundation/pki issues them.
import * as fs from 'node:fs';
import { messageOf } from '../../foundation/base/index.ts';
import {
  bundleOf,
  createAuthority,
  isDue,
  isNotYetValid,
  issueLeaf,
  readAuthority,
  reasonToIssue,
  renewAuthority,
  type Authority,
  type Pair,
  type WantedLeaf,
} from '../../foundation/pki/index.ts';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { PRIVATE_MODE, PUBLIC_MODE, readIfThere, writeAtomically, writeChanged } from './files.ts';
import type { Paths } from './paths.ts';
import { Problem } from '../terminal/problem.ts';
import { hasCa, readableCertificates } from '../../operations/rotation/index.ts';
import { digestOf, readRotations, writeRotations } from './rotation-file.ts';
import { refreshTrust } from './trust-bundle.ts';

/** With authentication enabled, the common name is the user name. */
const CLIENT_NAME = 'root';
export const CLIENT = 'client';

interface WantedFile extends WantedLeaf {
  /** File name without the extension. */
  readonly file: string;
}

export interface PkiOptions {
  readonly paths: Paths;
  readonly config: ClusterConfig;
  readonly members: readonly string[];
  /** False for a new cluster, where creating a CA cannot lock anyone out. */
  readonly exists: boolean;
  readonly now: Date;
}

/**
 * Issues certificates that are missing, due for renewal (a third of the lifetime remains) or
 * outdated by the configuration. Members reload them automatically.
 * @returns one line for each item issued
 * @throws Problem if files are missing or corrupt and the user must restore them
 */
export async function ensureCertificates(options: PkiOptions): Promise<string[]> {
  const { paths, now } = options;
  fs.mkdirSync(paths.pki, { recursive: true, mode: 0o700 });
  const report: string[] = [];
  const rotations = readRotations(paths, options.config);
  if (rotations.underWay) writePair(paths, 'ca', rotations.underWay.ca);
  // No member could confirm a step with an expired CA, so it is renewed and the rotation restarts.
  const [signer] = readableCertificates(rotations.underWay?.ca.certificate);
  if (signer !== undefined && signer.validToDate < now) {
    rotations.underWay = undefined;
    rotations.outdated = [];
    rotations.caGeneration--;
  }
  writeRotations(paths, rotations);
  const authority = await (rotations.underWay
    ? readAuthority(rotations.underWay.ca)
    : ensureAuthority(options, report));
  // Before the certificates, because a member's new certificate proves which CAs it has loaded.
  refreshTrust(paths, options.config);
  const links = readableCertificates(rotations.links).filter((link) => link.validToDate > now);
  for (const wanted of wantedFiles(options)) {
    const found = readPair(paths, wanted.file);
    const reason = rotations.outdated.includes(digestOf(found?.certificate))
      ? 'rotation'
      : reasonToIssue(found, [authority.certificate], wanted, now);
    if (reason === undefined) continue;
    const { certificate, key } = await issueLeaf(authority, wanted, now);
    const chain = wanted.file !== CLIENT && hasCa(links, authority.certificate) ? links : [];
    writePair(paths, wanted.file, { certificate: certificate + bundleOf(chain), key });
    report.push(`issued the certificate for ${wanted.file} (${reason})`);
  }
  return report;
}

function wantedFiles({ config, members }: PkiOptions): WantedFile[] {
  const lifetimeDays = config.tls.certificateLifetimeDays;
  const subjectNames = [
    ...new Set(['localhost', '127.0.0.1', '::1', config.local.host, ...config.tls.extraSans]),
  ];
  const wanted: WantedFile[] = members.map((file) => ({
    file,
    commonName: file,
    subjectNames,
    usages: ['server', 'client'],
    lifetimeDays,
  }));
  wanted.push({
    file: CLIENT,
    commonName: CLIENT_NAME,
    subjectNames: [],
    usages: ['client'],
    lifetimeDays,
  });
  return wanted;
}

async function ensureAuthority(options: PkiOptions, report: string[]): Promise<Authority> {
  const { paths, config, now } = options;
  const terms = { lifetimeDays: config.tls.caLifetimeDays, now };
  const certificate = readIfThere(paths.caFile);
  const key = readIfThere(paths.caKeyFile);
  if (certificate !== undefined && key !== undefined) {
    const authority = await readOwnAuthority(paths, { certificate, key });
    if (!isDue(authority.certificate, now) && !isNotYetValid(authority.certificate, now))
      return authority;
    // Keep the key, so that existing certificates stay valid.
    const renewed = await renewAuthority(authority, terms);
    writeAtomically(paths.caFile, renewed, PUBLIC_MODE);
    report.push('CA renewed with the same key');
    return readAuthority({ certificate: renewed, key });
  }
  const isEmpty = certificate === undefined && key === undefined;
  if (!isEmpty && options.exists) {
    const missing = certificate === undefined ? paths.caFile : paths.caKeyFile;
    throw new Problem(
      `${missing} is missing, so no certificates can be issued. Restore it, or delete ` +
        `${paths.pki} to create a new CA (clients will need the new ca.crt and client certificate).`,
    );
  }
  const created = await createAuthority(`CN=${config.name} CA, O=Binnacle`, terms);
  writePair(paths, 'ca', created);
  report.push('CA created');
  return readAuthority(created);
}

async function readOwnAuthority(paths: Paths, pair: Pair): Promise<Authority> {
  try {
    return await readAuthority(pair);
  } catch (error) {
    throw new Problem(
      `${paths.caFile} and ${paths.caKeyFile} are not a valid CA: ${messageOf(error)}. ` +
        'Restore a matching certificate and key.',
    );
  }
}

function readPair(paths: Paths, file: string): Pair | undefined {
  const certificate = readIfThere(paths.certFile(file));
  const key = readIfThere(paths.keyFile(file));
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}

function writePair(paths: Paths, file: string, { certificate, key }: Pair): void {
  writeChanged([
    [paths.keyFile(file), key, PRIVATE_MODE],
    [paths.certFile(file), certificate, PUBLIC_MODE],
  ]);
}
