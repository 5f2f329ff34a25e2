// Remembers that a generation was lowered, so that the status can say why raising it again does
// nothing.
import type { KitFile } from '../cluster-config/index.ts';
import { hasOwnCa, type Observed } from '../rotation/index.ts';
import { ROLES, policyConfigMap } from '../rotation/names.ts';
import {
  CONFIG_MAPS,
  usedGeneration,
  usedGenerationKey,
  usedGenerationText,
  type GenerationSetting,
  type ObjectApi,
} from '../kubernetes/index.ts';

interface Generation {
  readonly setting: GenerationSetting;
  readonly configured: number;
  /** The highest number that was already used, and so starts nothing. */
  readonly used: number;
}

/** Returns a notice for each setting that has been below its highest number. */
export async function recordGenerations(
  api: ObjectApi,
  kit: KitFile,
  generations: readonly Generation[],
): Promise<string[]> {
  const map = await api.find(CONFIG_MAPS, { namespace: kit.namespace, name: policyConfigMap(kit) });
  const [changed, notices]: [Record<string, string>, string[]] = [{}, []];
  for (const { setting, configured, used } of generations) {
    const before = usedGeneration(map, setting);
    const wasReverted = configured < used || (before.wasReverted && before.used === used);
    if (wasReverted && configured <= used) notices.push(usedGenerationText(setting, used));
    if (used !== before.used || wasReverted !== before.wasReverted)
      changed[usedGenerationKey(setting)] = wasReverted ? `${used} reverted` : `${used}`;
  }
  if (map !== undefined && Object.keys(changed).length > 0) {
    const annotations = { ...map.metadata.annotations, ...changed };
    await api.replace(CONFIG_MAPS, { ...map, metadata: { ...map.metadata, annotations } });
  }
  return notices;
}

/**
 * The generation settings of TLS. A setting is omitted while its Secret is missing, because its
 * used number is then unknown.
 */
export function tlsGenerations(kit: KitFile, { authority, trust, leaves }: Observed): Generation[] {
  const { issuer, caGeneration, certificateGeneration } = kit.tls;
  const ofSigners = trust.signers.flatMap((one) => (one.issuer === issuer ? one.generation : []));
  const ofAuthority = (authority?.next ?? authority)?.generation ?? NaN;
  const ca = issuer === 'self' ? ofAuthority : hasOwnCa(kit) ? (ofSigners.at(-1) ?? NaN) : 1;
  const ofLeaves = ROLES.map((role) => (leaves[role] ? (leaves[role].generation ?? 1) : NaN));
  const leaf = issuer === 'provided' ? 1 : Math.min(...ofLeaves);
  const all: Generation[] = [
    { setting: 'tls.caGeneration', configured: caGeneration, used: ca },
    { setting: 'tls.certificateGeneration', configured: certificateGeneration, used: leaf },
  ];
  return all.filter(({ used }) => used > 0);
}
