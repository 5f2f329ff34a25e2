// The keys of the cluster configuration.
import { z } from 'zod';
import { MAX_MEMBERS } from '../kubernetes/addresses.ts';
import {
  commonAnnotations,
  commonLabels,
  extraEnv,
  extraVolumeMounts,
  extraVolumes,
  initContainers,
  podAnnotations,
  podLabels,
  podSpec,
  serviceAccount,
  sidecars,
} from './additions.ts';
import { audit } from './audit.ts';
import { backup } from './backup.ts';
import { bootstrap } from './bootstrap-from.ts';
import { clients } from './clients.ts';
import { flag, section, structural, text, wholeNumber } from './fields.ts';
import { local } from './local.ts';
import { monitoring } from './monitoring.ts';
import { memberServices, networkPolicy, service } from './network.ts';
import {
  disruptionBudget,
  image,
  placement,
  platform,
  podSecurityContext,
  reconcile,
  resources,
} from './pods.ts';
import { rollout } from './rollout.ts';
import { standby } from './standby.ts';
import { autoCompaction, storage } from './store.ts';
import { tls } from './tls.ts';

const NAME = /^[a-z]([a-z0-9-]*[a-z0-9])?$/;

/** Validates each key on its own. */
export const clusterShape = section({
  name: text('a name')
    .max(40, { error: 'must be at most 40 characters' })
    .regex(NAME, {
      error: 'must contain only lowercase letters, digits and dashes, such as binnacle',
    })
    .meta(structural)
    .default('binnacle')
    .describe(
      'Cluster name, used as the prefix of resource names. Cannot be changed after the cluster is created.',
    ),
  members: wholeNumber('the number of members, usually 3 or 5', 1, MAX_MEMBERS)
    .default(3)
    .describe(
      'Number of members. 3 tolerate one failure, 5 tolerate two. Can be changed at any time.',
    ),
  stopped: flag()
    .meta(structural)
    .default(false)
    .describe(
      'On Kubernetes, stop the members and backups, and keep the data. Set it back to false to resume.',
    ),
  image: image.prefault({}).describe('Container image for members and jobs.'),
  resources: resources
    .prefault({})
    .describe(
      'Resource requests and limits for members. The defaults of backup.resources follow them.',
    ),
  storage: storage.prefault({}).describe('Storage for member data.'),
  tls: tls.prefault({}).describe('TLS and certificates.'),
  clients,
  platform,
  podSecurityContext: podSecurityContext
    .prefault({})
    .describe('Security context for member and job pods.'),
  podSpec,
  placement: placement.prefault({}).describe('Scheduling of member pods.'),
  disruptionBudget: disruptionBudget.prefault({}).describe('PodDisruptionBudget for member pods.'),
  rollout: rollout.prefault({}).describe('Rolling updates of the members.'),
  service: service.prefault({}).describe('The client Service.'),
  memberServices: memberServices
    .prefault({})
    .describe('One Service per member, for clients outside Kubernetes.'),
  reconcile: reconcile
    .prefault({})
    .describe('The reconciler, which manages certificates, the TLS mode, clients and volumes.'),
  backup: backup.prefault({}).describe('Scheduled backups.'),
  bootstrap: bootstrap.prefault({}).describe('How a cluster without data starts.'),
  standby: standby.prefault({}).describe('Following another cluster, and taking over from it.'),
  autoCompaction: autoCompaction.prefault({}).describe('Automatic compaction of key history.'),
  audit: audit.prefault({}).describe('Audit logging.'),
  monitoring: monitoring
    .prefault({})
    .describe('Prometheus metrics, alerts and a Grafana dashboard.'),
  networkPolicy: networkPolicy.prefault({}).describe('NetworkPolicies.'),
  extraFlags: z
    .array(text('a flag').regex(/^--[a-z][a-z0-9-]*(=.*)?$/s, { error: 'must be --name=value' }), {
      error: 'must be a list of flags, such as [--heartbeat-interval=200]',
    })
    .default([])
    .describe('Additional command-line flags for members.'),
  commonLabels,
  commonAnnotations,
  podLabels,
  podAnnotations,
  serviceAccount: serviceAccount.prefault({}).describe('ServiceAccounts for members and jobs.'),
  extraEnv,
  extraVolumes,
  extraVolumeMounts,
  sidecars,
  initContainers,
  local: local.prefault({}).describe('Listen addresses for a local cluster (npm start).'),
});

export type ClusterConfig = Readonly<z.output<typeof clusterShape>>;
