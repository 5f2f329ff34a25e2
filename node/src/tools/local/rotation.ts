// Applies tls.caGeneration and tls.certificateGeneration, one confirmed step at a time.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:tls';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { adoptCa, nextCaStep } from './ca-steps.ts';
import { clientCertificates } from './client-files.ts';
import type { Notices } from './notices.ts';
import type { Paths } from './paths.ts';
import { CLIENT } from './pki.ts';
import { issueCertificates } from './prepare.ts';
import { digestOf, readRotations, writeRotations, type Rotations } from './rotation-file.ts';
import { isStandby, type ClusterState } from './state.ts';
import { isPassingOn, trustProblem, trustedCaFile } from './trust-bundle.ts';

const HANDSHAKE_TIMEOUT_MS = 3000;

export interface RotationHost {
  readonly paths: Paths;
  readonly notices: Notices;
  readonly config: ClusterConfig;
  readonly state: ClusterState;
}

const read = (path: string): string => readFileSync(path, 'utf8');

/**
 * Issues the certificates that are due, and takes the next step if the last one is confirmed.
 * @returns what is under way, or undefined if nothing is left to do
 */
export async function rotateOnce(host: RotationHost): Promise<string | undefined> {
  const { paths, notices, config, state } = host;
  // Issuing would recreate a .binnacle that was just deleted.
  if (state.tls === 'plain' || !existsSync(paths.root)) return undefined;
  await issueCertificates(paths, notices, config, state, true);
  const before = readRotations(paths, config);
  const titleOf = ({ underWay }: Rotations) => underWay?.stage ?? 'reissuing the certificates';
  const awaited = before.outdated.length > 0 ? await awaitedBy(host, before) : [];
  if (awaited.length > 0) return `${titleOf(before)}; waiting for ${awaited.join(', ')}`;
  const after = await nextOf(host, before);
  if (after === undefined) return trustProblem(paths, config);
  writeRotations(paths, after);
  if (after.outdated.length > 0) notices.info(titleOf(after));
  else if (after.underWay === undefined) {
    notices.done(
      before.underWay
        ? `tls.caGeneration ${after.caGeneration}: the CA was rotated; new connections require the new CA`
        : `tls.certificateGeneration ${after.certificateGeneration}: the certificates were reissued`,
    );
    return rotateOnce(host);
  }
  return titleOf(after);
}

async function nextOf(host: RotationHost, before: Rotations): Promise<Rotations | undefined> {
  const { paths, config, state } = host;
  const { caGeneration, certificateGeneration } = config.tls;
  const ofFile = (name: string) => digestOf(read(paths.certFile(name)));
  const ofMembers = state.members.map(({ name }) => ofFile(name));
  const now = new Date();
  if (before.underWay !== undefined) {
    const underWay = await nextCaStep(config, before.underWay, now);
    const { ca, links } = underWay ?? before.underWay;
    // A member loads its certificate together with ca.crt, so a new one proves what it trusts.
    const outdated = ca.certificate === read(paths.caFile) ? [] : ofMembers;
    return { ...before, underWay, links, outdated };
  }
  if (before.outdated.length > 0) return { ...before, outdated: [] };
  if (caGeneration > before.caGeneration) {
    const ca = { certificate: read(paths.caFile), key: read(paths.caKeyFile) };
    const underWay = await adoptCa(config, ca, before.links, now);
    return nextOf(host, { ...before, caGeneration, underWay });
  }
  if (certificateGeneration <= before.certificateGeneration) return undefined;
  const ofClients = clientCertificates(paths, config).map(({ digest }) => digest);
  const outdated = [...ofMembers, ofFile(CLIENT), ...ofClients];
  return { ...before, certificateGeneration, outdated };
}

/** The members and declared clients that do not have the current certificates yet. */
async function awaitedBy(
  { paths, config, state }: RotationHost,
  { outdated, underWay }: Rotations,
) {
  const members = await Promise.all(
    state.members.map(async ({ name, clientPort, peerPort }) => {
      const open = isStandby(state) ? [clientPort] : [clientPort, peerPort];
      const ports = open.map((port) => presents(paths, name, state.host, port));
      return (await Promise.all(ports)).includes(false) ? [name] : [];
    }),
  );
  const clients = clientCertificates(paths, config).filter(
    ({ ca, digest }) => ca !== read(trustedCaFile(paths)) || outdated.includes(digest),
  );
  const other = underWay && isPassingOn(paths, config) ? ['the cluster of local.trustBundle'] : [];
  return [...members.flat(), ...other, ...clients.map(({ name }) => `client ${name}`)];
}

async function presents(paths: Paths, name: string, host: string, port: number): Promise<boolean> {
  const cert = read(paths.certFile(name));
  const key = read(paths.keyFile(name));
  const socket = connect({ host, port, cert, key, ca: read(paths.caFile) }).on('error', () => {});
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS) });
    return socket.getPeerCertificate().raw.equals(new X509Certificate(cert).raw);
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
