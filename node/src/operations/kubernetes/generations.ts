// Settings whose increase starts an operation. Each number does so only once, because rolling
// forward after a rollback must change nothing. The chart has the same texts in _generations.tpl.
import { ageText } from '../../foundation/base/index.ts';
import type { KubernetesObject } from './types.ts';

const OPERATIONS = {
  'tls.caGeneration': 'rotate the CA',
  'tls.certificateGeneration': 'reissue the certificates',
  'storage.generation': 'replace the volumes',
};
export type GenerationSetting = keyof typeof OPERATIONS;

/**
 * On the ConfigMap <name>-tls: the highest number, followed by ` reverted` once the setting was
 * lower.
 */
export const usedGenerationKey = (setting: GenerationSetting): string =>
  `binnacle.dev/used-${setting}`;

export function usedGeneration(map: KubernetesObject | undefined, setting: GenerationSetting) {
  const text = map?.metadata.annotations?.[usedGenerationKey(setting)] ?? '';
  return { used: parseInt(text) || 1, wasReverted: text.endsWith(' reverted') };
}

export const usedGenerationText = (setting: GenerationSetting, used: number): string =>
  `${setting} ${used} was already used, and setting it again has no effect; to ${OPERATIONS[setting]}, set it to ${used + 1}`;

/** Says how a CA rotation will end. */
export const rotationKindText = (idleMinutes: number): string =>
  idleMinutes > 0
    ? `this is a routine rotation: the old CA stays trusted until no client has used it for ${ageText(idleMinutes * 60_000)}. After a leak, set tls.oldCaIdleMinutes to 0`
    : 'as after a leak, the old CA is retired after the grace period, which disconnects its clients. To wait for them, remove the setting tls.oldCaIdleMinutes';
