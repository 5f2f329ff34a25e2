// Expands the members' claims to storage.size. The StatefulSet's claim template is immutable, so a
// claim that it creates later has to be expanded too.
import type { KitFile } from '../../cluster-config/index.ts';
import { backupClaimName, claimName } from '../../kubernetes/object-names.ts';
import {
  MAX_MEMBERS,
  PERSISTENT_VOLUME_CLAIMS,
  STATEFUL_SETS,
  isKubernetesError,
  parseQuantity,
  runTimeMetadata,
  type PersistentVolumeClaim,
  type ObjectApi,
} from '../../kubernetes/index.ts';
import type { TaskDeps } from '../task.ts';
import { isOutdated, sizeOf } from './claims.ts';

export interface VolumeResult {
  /** The actions taken. */
  readonly lines: string[];
  /**
   * Claims that are larger than requested, for example after a rollback. They work but cannot
   * shrink.
   */
  readonly warnings: string[];
  /** Set if storage.class differs from the class of volumes that are not being replaced. */
  classWarning?: string;
  /** Why claims could not be expanded. */
  readonly problems: string[];
  /** Claims that will be too small, and cannot be expanded until they are bound. */
  readonly unbound: string[];
  /** Claims whose volume is still smaller than they request. */
  readonly expanding: string[];
}

type Claim = PersistentVolumeClaim & { readonly metadata: { readonly name: string } };

interface WantedSize {
  /** The configuration key. */
  readonly key: string;
  readonly size: string;
}

const emptyResult = (): VolumeResult => ({
  lines: [],
  warnings: [],
  problems: [],
  unbound: [],
  expanding: [],
});

export async function growVolumes(api: ObjectApi, kit: KitFile): Promise<VolumeResult> {
  const { size } = kit.storage;
  const { claims, unbound } = await claimsOf(api, kit, parseQuantity(size) ?? 0);
  const result: VolumeResult = { ...emptyResult(), unbound };
  const kept = claims.filter((claim) => !isOutdated(claim, kit));
  await resize(api, kit, kept, { key: 'storage.size', size }, result);
  const { class: wanted } = kit.storage;
  const others = kept.filter(({ spec }) => wanted !== '' && spec?.storageClassName !== wanted);
  if (others.length > 0)
    result.classWarning = `storage.class is ${wanted}, but these volumes keep their class: ${others.map(({ metadata, spec }) => `${metadata.name} (${spec?.storageClassName ?? 'none'})`).join(', ')}. Raise storage.generation to replace them`;
  result.expanding.push(
    ...kept
      .filter(({ metadata }) => Number(metadata.name.split('-').at(-1)) < kit.members)
      .filter(
        ({ status }) =>
          (parseQuantity(status?.capacity?.['storage'] ?? size) ?? 0) < (parseQuantity(size) ?? 0),
      )
      .map(({ metadata }) => metadata.name),
  );
  return result;
}

/** @param withWarnings whether to report the warnings. They persist, so most steps omit them */
export async function reportGrowth(
  { print, emitEvent }: Pick<TaskDeps, 'print' | 'emitEvent'>,
  { lines, warnings, classWarning }: VolumeResult,
  withWarnings: boolean,
): Promise<void> {
  for (const line of lines) print(line);
  if (lines.length > 0) await emitEvent({ reason: 'VolumesGrown', message: lines.join('; ') });
  if (!withWarnings) return;
  for (const message of warnings) await emitEvent({ reason: 'VolumeLargerThanRequested', message });
  if (classWarning) await emitEvent({ reason: 'VolumeClassIgnored', message: classWarning });
}

/** Under Helm the claim is not part of the release, because a rollback would try to shrink it. */
export async function growBackupVolume(api: ObjectApi, kit: KitFile): Promise<VolumeResult> {
  const result = emptyResult();
  if (kit.backup?.claim === undefined) return result;
  const { size, storageClass } = kit.backup.claim;
  const place = { namespace: kit.namespace, name: backupClaimName(kit) };
  const found = await api.find(PERSISTENT_VOLUME_CLAIMS, place);
  if (found !== undefined) {
    const wanted = { key: 'backup.destination.volume.size', size };
    await resize(api, kit, isBound(found) ? [found] : [], wanted, result);
    return result;
  }
  const labels = { 'app.kubernetes.io/component': 'backup' };
  try {
    await api.create(PERSISTENT_VOLUME_CLAIMS, {
      metadata: runTimeMetadata(kit, { ...place, labels }),
      spec: {
        accessModes: ['ReadWriteOnce'],
        ...(storageClass !== '' && { storageClassName: storageClass }),
        resources: { requests: { storage: size } },
      },
    });
  } catch (error) {
    if (!isKubernetesError(error)) throw error;
    if (error.reason !== 'AlreadyExists')
      result.problems.push(`failed to create volume ${place.name}: ${error.message}`);
  }
  return result;
}

async function resize(
  api: ObjectApi,
  kit: KitFile,
  claims: readonly Claim[],
  { key, size }: WantedSize,
  { lines, warnings, problems }: VolumeResult,
): Promise<void> {
  const wanted = parseQuantity(size);
  if (wanted === undefined) return void problems.push(`${key} ${size} is not a valid size`);
  const larger: string[] = [];
  for (const claim of claims) {
    const { name } = claim.metadata;
    const requested = sizeOf(claim);
    const bytes = parseQuantity(requested) ?? 0;
    if (bytes > wanted) larger.push(`${name} (${requested})`);
    if (bytes >= wanted) continue;
    const problem = await grow(api, kit, claim, size);
    if (problem === undefined) lines.push(`expand volume ${name} from ${requested} to ${size}`);
    else problems.push(problem);
  }
  if (larger.length > 0)
    warnings.push(
      `${key} is ${size}, but these volumes are larger and cannot shrink: ${larger.join(', ')}. Set ${key} to their size${key === 'storage.size' ? ', or raise storage.generation to replace them' : ''}`,
    );
}

async function claimsOf(api: ObjectApi, kit: KitFile, wanted: number) {
  const names = Array.from({ length: MAX_MEMBERS }, (_, i) => claimName(kit, i));
  const found = await Promise.all(
    names.map((name) => api.find(PERSISTENT_VOLUME_CLAIMS, { namespace: kit.namespace, name })),
  );
  const replicas = await replicasToGrow(api, kit, wanted);
  const unbound = names.filter((_, i) => i < replicas && !isBound(found[i]));
  return { claims: found.filter(isBound), unbound };
}

/** Only bound claims can be expanded. */
function isBound(claim: PersistentVolumeClaim | undefined): claim is Claim {
  return claim?.metadata.name !== undefined && claim.status?.phase === 'Bound';
}

/** How many claims to wait for: all replicas if the template is too small, otherwise 0. */
async function replicasToGrow(api: ObjectApi, kit: KitFile, wanted: number): Promise<number> {
  // Claims from the template are replaced, not expanded.
  if (kit.storage.generation > 1) return 0;
  const { namespace, name } = kit;
  const statefulSet = await api.find(STATEFUL_SETS, { namespace, name });
  const [template] = statefulSet?.spec?.volumeClaimTemplates ?? [];
  const size = parseQuantity(template?.spec?.resources?.requests?.['storage'] ?? '') ?? wanted;
  return size < wanted ? (statefulSet?.spec?.replicas ?? 0) : 0;
}

/**
 * Returns the error instead of throwing it, because one claim must not block the others.
 */
async function grow(
  api: ObjectApi,
  kit: KitFile,
  claim: Claim,
  storage: string,
): Promise<string | undefined> {
  const { name } = claim.metadata;
  try {
    await api.patch(PERSISTENT_VOLUME_CLAIMS, { namespace: kit.namespace, name }, 'merge', {
      spec: { resources: { requests: { storage } } },
    });
    return undefined;
  } catch (error) {
    if (!isKubernetesError(error)) throw error;
    const of = claim.spec?.storageClassName ?? '';
    // Matches the API server's message for a StorageClass without allowVolumeExpansion. Webhooks
    // use other statuses, and a 403 can also be an RBAC denial.
    if (![403, 422].includes(error.status) || !error.message.includes('storageclass'))
      return `failed to expand volume ${name}: ${error.message}`;
    return (
      `cannot expand volume ${name} to ${storage}: StorageClass ${of === '' ? '(none)' : of} does not allow it. ` +
      'If its driver supports expansion, set allowVolumeExpansion: true; otherwise raise storage.generation to replace the volumes of members'
    );
  }
}
