import { describe, expect, it } from 'vitest';
import {
  clusterSchema,
  quantityValue,
  warningsOf,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { backupClaim, backupCronJob } from './jobs.ts';
import { parseKitFile } from '../../node/src/operations/cluster-config/kit-reader.ts';
import { kitJsonOf } from './kit-json.ts';
import { archiveDeployment, bootstrapDeployment } from './recovery.ts';
import type { ClusterSetup } from './types.ts';

const kitFileOf = (setup: Parameters<typeof kitJsonOf>[0]) =>
  parseKitFile(JSON.stringify(kitJsonOf(setup)), 'kit.json');

const DISK = 'ephemeral-storage';
const azure = { account: 'example', container: 'backups' };
const backup = { enabled: true, continuous: true, destination: { kind: 'azure', azure } } as const;
const bootstrap = { from: { destination: { kind: 'backup' } } } as const;
/** As in the production checklist. */
const PRODUCTION = {
  resources: { requests: { cpu: '1', memory: '3Gi' }, limits: { memory: '3Gi' } },
  storage: { quota: '10GiB', size: '40Gi' },
  backup,
  bootstrap,
};

const setupOf = (input: ClusterConfigInput): ClusterSetup => ({
  config: clusterSchema.parse(input),
  namespace: 'shop',
  managedBy: 'Pulumi',
});

/** Of the backup Job, the archiver and the bootstrap Deployment. */
function templatesOf(input: ClusterConfigInput) {
  const setup = setupOf(input);
  const job = backupCronJob(setup).spec.jobTemplate.spec!;
  return [job, archiveDeployment(setup).spec, bootstrapDeployment(setup).spec].map(
    ({ template }) => template,
  );
}

const resourcesOf = (input: ClusterConfigInput) =>
  templatesOf(input).map(({ spec }) => spec!.containers[0]!.resources!);

describe('backup pods', () => {
  it('fit alongside a production member on two cores, and within the limits of GKE Autopilot', () => {
    const all = resourcesOf(PRODUCTION);
    for (const { requests, limits } of all) {
      expect(requests).toMatchObject({ cpu: '100m', [DISK]: '10Gi' });
      expect(limits).toEqual({ memory: '3Gi', [DISK]: '10752Mi' });
    }
    expect(all.map(({ requests }) => requests?.['memory'])).toEqual(['3Gi', '768Mi', '3Gi']);
  });

  it('request no less than the reconciler, which satisfies a LimitRange', () => {
    const reconcile = { resources: { requests: { cpu: '250m' } } };
    expect(resourcesOf({ ...PRODUCTION, reconcile })[1]?.requests?.['cpu']).toBe('250m');
  });

  it('use backup.resources as set, and adjust the defaults that conflict with it', () => {
    const resources = { requests: { memory: '5Gi' }, limits: { [DISK]: '4Gi' } };
    const amounts = { memory: '5Gi', [DISK]: '4Gi' };
    for (const each of resourcesOf({ ...PRODUCTION, backup: { ...backup, resources } }))
      expect(each).toEqual({ requests: { cpu: '100m', ...amounts }, limits: amounts });
  });

  it('keep a small disk request, and raise a small limit only with a warning', () => {
    const small = { [DISK]: '1Gi' };
    const input = { backup, resources: { requests: small, limits: small } };
    expect(resourcesOf(input)[0]).toMatchObject({ requests: small, limits: { [DISK]: '2560Mi' } });
    expect(warningsOf(setupOf(input).config)).toEqual([
      expect.stringContaining('limits.ephemeral-storage: 1Gi is raised to 2560Mi'),
      expect.stringContaining('requests.ephemeral-storage: 1Gi is used as set'),
    ]);
  });

  it('have the label of Azure workload identity unless a Secret is named', () => {
    const labels = (input: ClusterConfigInput) =>
      templatesOf(input).map(({ metadata }) => metadata?.labels?.['azure.workload.identity/use']);
    expect(labels(PRODUCTION)).toEqual(['true', 'true', 'true']);
    const destination = { kind: 'azure', azure: { ...azure, credentialsSecret: 'key' } } as const;
    const from = { destination: backup.destination };
    expect(labels({ backup: { ...backup, destination }, bootstrap: { from } })).not.toContain(
      'true',
    );
    expect(labels({ bootstrap: { from } })).toEqual([undefined, undefined, 'true']);
  });
});

describe('the default backup volume', () => {
  it('keeps its size with any quota, because an existing claim may be impossible to expand', () => {
    const setup = setupOf({ backup: { enabled: true }, storage: PRODUCTION.storage });
    expect(quantityValue(backupClaim(setup).spec.resources!.requests!['storage']!)).toBe(
      10 * 2 ** 30,
    );
    expect(warningsOf(setup.config)).toEqual([
      expect.stringContaining('too small for two backups'),
    ]);
  });

  it('is the only destination that is pruned when it is full', () => {
    const prunes = (destination: object) =>
      kitFileOf(setupOf({ backup: { enabled: true, destination } })).backup?.pruneWhenFull;
    expect(prunes({})).toBe(true);
    expect(prunes({ volume: { existingClaim: 'shared' } })).toBeUndefined();
  });
});
