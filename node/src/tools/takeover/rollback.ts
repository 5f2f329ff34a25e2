// Chooses the Helm command that returns a release to etcd.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { helmLine, type Takeover } from './context.ts';
import { loginSecret, readSecret } from './credentials.ts';
import { idOf, merged } from './findings.ts';
import { recordName, type TakeoverRecord } from './record.ts';
import { readRelease, savedRelease, type HelmRelease } from './release.ts';

export interface WayBack {
  /** Completes "Wait for you to …". */
  readonly step: string;
  /** Writes what the command needs, and resolves with the lines that tell the user to run it. */
  readonly prepare: () => Promise<string[]>;
}

/** @returns an obstacle if there is no way */
export async function wayBack(
  takeover: Takeover,
  record: TakeoverRecord,
): Promise<WayBack | string> {
  const { name, kubectl } = takeover;
  const { release, hasDisasterRecovery } = record;
  const recovery = hasDisasterRecovery ? `. ${RECOVERY_OFF}` : '';
  if (release === undefined || record.isDeployedByTool)
    return {
      step: "deploy etcd's chart again",
      prepare: async () => [
        `  Deploy etcd's chart again, with its former values and root password${recovery}.`,
      ],
    };
  const old =
    (await readRelease(kubectl, release.name, name, release.revision)) ??
    (await savedRelease(kubectl, release, recordName(name), name));
  if (old === undefined)
    return `Helm no longer has revision ${release.revision} of ${release.name} in its history. Import a snapshot into a new etcd instead`;
  const now = await readRelease(kubectl, release.name, name);
  const reverted = (now?.otherObjects ?? []).filter(
    (object) => !old.otherObjects.some((one) => isDeepStrictEqual(one, object)),
  );
  const isParentUnchanged =
    reverted.length === 0 && old.otherObjects.length === (now ?? old).otherObjects.length;
  if (isParentUnchanged && !hasDisasterRecovery) return rollBack(takeover, old);
  const reason = hasDisasterRecovery
    ? RECOVERY_OFF
    : `A rollback would also revert the parent chart's objects, such as ${reverted.map(idOf)[0] ?? 'those that you removed'}`;
  return upgrade(takeover, old, hasDisasterRecovery, reason);
}

const RECOVERY_OFF =
  "Disaster recovery must be off until all members run etcd and have taken a new snapshot, because Bitnami's image would restore its old one over the data";

const rollBack = (takeover: Takeover, { name, revision }: HelmRelease): WayBack => ({
  step: `roll ${name} back to revision ${revision}`,
  prepare: async () => [`  ${helmLine(takeover, ['rollback', name, `${revision}`])}`],
});

function upgrade(
  takeover: Takeover,
  old: HelmRelease,
  hasRecovery: boolean,
  reason: string,
): WayBack {
  const { name, kubectl, directory } = takeover;
  const isSubchart = old.path.length > 0;
  const prepare = async (): Promise<string[]> => {
    const file = isSubchart ? 'YOUR_VALUES' : join(directory, `${name}-etcd-values.yaml`);
    // Helm has deleted the Secret in which Bitnami's chart kept a generated password.
    const { password } = await readSecret(kubectl, loginSecret(name));
    const login = password && { auth: { rbac: { rootPassword: `${password}` } } };
    if (!isSubchart)
      await writeFile(file, stringify(merged(old.values, login ?? {})), { mode: 0o600 });
    const off = hasRecovery
      ? ['--set', [...old.path, 'disasterRecovery.enabled=false'].join('.')]
      : [];
    const chart = isSubchart ? ['ETCD_CHART'] : ['ETCD_CHART', '--version', old.chartVersion];
    const meaning = isSubchart
      ? "the parent chart, with Bitnami's chart as its dependency again"
      : "Bitnami's chart";
    // Bitnami's hook needs the Secrets that this upgrade creates.
    return [
      `  ${helmLine(takeover, ['upgrade', old.name, ...chart, '--values', file, ...off, '--no-hooks'])}`,
      '',
      `ETCD_CHART is ${meaning}. ${reason}.`,
    ];
  };
  return { step: `upgrade ${old.name} to Bitnami's chart. ${reason}`, prepare };
}
