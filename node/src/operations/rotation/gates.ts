// Conditions that every member must meet before the next step, checked against each pod's
// /probe/tls.
import { z } from 'zod';
import type { KitFile } from '../cluster-config/index.ts';
import { SPARE_ORDINAL } from '../kubernetes/index.ts';
import { samePolicy } from '../../store/server-flags/tls-policy.ts';
import type { ClientCertificates } from '../../foundation/wire/client-certificates.ts';
import { ordinalOf, podName } from '../kubernetes/object-names.ts';
import { parsePolicy, policyText, type Policy } from './policy.ts';

/** The certificates that a member uses for new connections, as hex SHA-256 fingerprints. */
export interface LoadedCertificates {
  readonly leaf: string;
  readonly trust: readonly string[];
}

/** The response of GET /probe/tls. */
export interface MemberReport {
  readonly policy: Policy | undefined;
  /** The member's own peer and client URLs. */
  readonly advertise: readonly string[];
  readonly server: LoadedCertificates | undefined;
  readonly peer: LoadedCertificates | undefined;
  /** The certificates that clients use. Undefined if the report has no valid ones. */
  readonly clients?: ClientCertificates | undefined;
  /** The peer URLs of all members, as known to this one. */
  readonly knownPeerUrls: readonly string[];
  /** The URLs that other members' open streams used to reach this one. */
  readonly dialedUrls: readonly string[];
}

/** By pod name: the report, or the reason why there is none. */
export type Reports = ReadonlyMap<string, MemberReport | string>;

/** All specified conditions must hold. */
export interface MemberConditions {
  /** Completes "waiting until …", for example `every member trusts both CAs`. */
  readonly title: string;
  readonly policy?: Policy;
  /** The fingerprints of exactly the CAs that each port must trust. */
  readonly trusts?: Readonly<Record<Port, readonly string[]>>;
  readonly leaves?: Readonly<Record<Port, string>>;
  readonly oldCas?: readonly string[] | undefined;
  /**
   * Ignores members that are down or have no certificates. While a Secret has no certificate to
   * start with, such members could never meet the gate.
   */
  readonly onlyRunning?: boolean;
  /** Ignores members that are down or starting. They load the current files before they serve. */
  readonly onlyServing?: boolean;
}

type Port = 'server' | 'peer';

export interface Shortfall {
  readonly pod: string;
  readonly reason: string;
}

/** The pods that do not meet the gate yet, each with the reason. */
export function shortfalls(
  gate: MemberConditions,
  kit: KitFile,
  replicas: number,
  reports: Reports,
): Shortfall[] {
  const found: Shortfall[] = [];
  const pods = Array.from({ length: replicas }, (_, ordinal) => podName(kit, ordinal));
  // The temporary member of a volume replacement usually does not exist.
  const spare = podName(kit, SPARE_ORDINAL);
  for (const pod of typeof reports.get(spare) === 'object' ? [...pods, spare] : pods) {
    const report = reports.get(pod) ?? 'was not queried';
    const isRunning = typeof report !== 'string' && report.server && report.peer;
    if (gate.onlyRunning === true && !isRunning) continue;
    if (gate.onlyServing === true && (typeof report === 'string' || !report.policy)) continue;
    const reason = typeof report === 'string' ? report : shortfall(gate, kit, replicas, report);
    if (reason !== undefined) found.push({ pod, reason });
  }
  return found;
}

function shortfall(
  gate: MemberConditions,
  kit: KitFile,
  replicas: number,
  report: MemberReport,
): string | undefined {
  if (gate.policy !== undefined) {
    const { policy } = report;
    if (policy === undefined) return 'has not loaded a policy';
    if (!samePolicy(policy, gate.policy)) return `has the policy "${policyText(policy)}"`;
    const url = wrongUrl(kit, replicas, report, gate.policy);
    if (url !== undefined) return url;
  }
  if (gate.oldCas?.some((ca) => report.clients?.oldCas.includes(ca) === false))
    return 'has not asked its clients to reconnect yet';
  for (const role of ['server', 'peer'] as const) {
    const problem = certificateShortfall(gate, role, report[role]);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function wrongUrl(
  kit: KitFile,
  replicas: number,
  report: MemberReport,
  { advertise }: Policy,
): string | undefined {
  const isRight = (url: string): boolean => url.startsWith(`${advertise}://`);
  const own = report.advertise.find((url) => !isRight(url));
  if (own !== undefined) return `still advertises ${own}`;
  // Ignore members removed by a scale-down: they are not dialed and cannot update their URLs.
  const isWrong = (url: string): boolean => !isRight(url) && (ordinalOf(kit, url) ?? 0) < replicas;
  const known = report.knownPeerUrls.find(isWrong);
  if (known !== undefined) return `still has the peer URL ${known}`;
  const dialed = report.dialedUrls.find(isWrong);
  return dialed === undefined ? undefined : `still has a stream through ${dialed}`;
}

function certificateShortfall(
  { trusts, leaves }: MemberConditions,
  role: Port,
  loaded: LoadedCertificates | undefined,
): string | undefined {
  const wanted = trusts?.[role];
  if (wanted === undefined && leaves === undefined) return undefined;
  if (loaded === undefined) return `has not loaded ${role} certificates`;
  const missing = wanted?.find((one) => !loaded.trust.includes(one));
  if (missing !== undefined) return `does not trust CA ${short(missing)} yet (${role})`;
  const extra = loaded.trust.find((one) => wanted?.includes(one) === false);
  if (extra !== undefined) return `still trusts CA ${short(extra)} (${role})`;
  if (leaves !== undefined && loaded.leaf !== leaves[role])
    return `still presents ${role} certificate ${short(loaded.leaf)} instead of ${short(leaves[role])}`;
  return undefined;
}

const short = (fingerprint: string): string => fingerprint.slice(0, 8);

const clientCertificates = z.object({
  oldCas: z.array(z.string()),
  oldCaIdleMs: z.number(),
  outdated: z.array(
    z.object({
      user: z.string(),
      address: z.string(),
      reason: z.enum(['old-ca', 'expiring']),
      notAfter: z.string(),
      connections: z.number(),
    }),
  ),
});

/**
 * Parses a /probe/tls response.
 * @throws Error if it is invalid
 */
export function parseReport(body: string): MemberReport {
  const json = fields(JSON.parse(body));
  const advertise = fields(json['advertise']);
  const known = fields(fields(json['knownAdvertise'])['peer']);
  const dialed = fields(fields(json['dialed'])['peer']);
  return {
    policy: parsePolicy(JSON.stringify(json['policy'] ?? null)),
    advertise: [...texts(advertise['peer']), ...texts(advertise['client'])],
    server: loadedFrom(json['server']),
    peer: loadedFrom(json['peer']),
    clients: clientCertificates.safeParse(json['clients']).data,
    knownPeerUrls: Object.values(known).flatMap(texts),
    dialedUrls: texts(Object.values(dialed)),
  };
}

function loadedFrom(value: unknown): LoadedCertificates | undefined {
  if (value === null || value === undefined) return undefined;
  const { leaf, trust } = fields(value);
  if (typeof leaf !== 'string') throw new Error('the report lacks a leaf certificate');
  return { leaf: leaf.toLowerCase(), trust: texts(trust).map((one) => one.toLowerCase()) };
}

function fields(value: unknown): Readonly<Record<string, unknown>> {
  if (value === undefined || value === null) return {};
  if (typeof value !== 'object') throw new Error(`${JSON.stringify(value)} is not an object`);
  return value as Record<string, unknown>; // just checked
}

function texts(value: unknown): string[] {
  return Array.isArray(value) ? value.filter((one) => typeof one === 'string') : [];
}
