// Settings for the image, resources and scheduling.
import { z } from 'zod';
import {
  choice,
  flag,
  objectName,
  patternOrEmpty,
  section,
  structural,
  text,
  verbatim,
  wholeNumber,
  optionalText,
} from './fields.ts';
import { AUTO, autoMemory, quantityOrAuto, quantityOrNone } from './quantity.ts';
import { VERSION } from './version.ts';

/** Tools that pin images append the digest to the tag. */
const TAG = /^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}(@sha256:[0-9a-f]{64})?$/;
const DIGEST = /^sha256:[0-9a-f]{64}$/;
const REGISTRY = /^[a-zA-Z0-9.-]+(:\d+)?(\/[a-z0-9._/-]*)?$/;
/**
 * May include the registry, as in `helm create` charts: ghcr.io/team/binnacle,
 * localhost:5000/binnacle.
 */
const REPOSITORY = /^([a-zA-Z0-9][a-zA-Z0-9.-]*(:\d+)?\/)?[a-z0-9]+([._/-]+[a-z0-9]+)*$/;

/** A Kubernetes label value that is not empty. */
const ZONE = /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/;

/** A Secret's name, as a string or in the form of a pod spec: {name: registry-login}. */
const secretName = z.union(
  [
    objectName('the name of a Secret').min(1),
    section({ name: objectName('the name of a Secret').min(1) }),
  ],
  { error: 'must be the name of a Secret, such as registry-login' },
);

const UNQUOTED_TAG = { error: 'must be a quoted tag, such as "0.1.0"' };

export const image = section({
  registry: text('a registry, such as registry.example.com')
    .refine((value) => value === '' || REGISTRY.test(value), {
      error: 'must be a registry, such as registry.example.com (no https://)',
    })
    .meta(patternOrEmpty(REGISTRY))
    .default('localhost')
    .describe('Image registry. Use localhost for images that are preloaded on the nodes.'),
  repository: text('a repository, such as binnacle')
    .regex(REPOSITORY, {
      error: 'must be a lowercase repository, such as team/binnacle; put the version in image.tag',
    })
    .default('binnacle')
    .describe(
      'Image repository. If it includes a registry host, image.registry can be left unset.',
    ),
  // `helm --set` parses numeric commit hashes and build IDs as numbers.
  tag: z
    .union(
      [
        z
          .string()
          .refine((value) => value === '' || TAG.test(value), {
            error: 'must be a tag, such as 0.1.0',
          })
          .meta(patternOrEmpty(TAG)),
        z.number().int(UNQUOTED_TAG).positive(UNQUOTED_TAG),
      ],
      UNQUOTED_TAG,
    )
    .default(VERSION)
    .describe('Image tag. Empty uses the version of this release.'),
  digest: optionalText(
    'a digest, such as sha256:…',
    DIGEST,
    'sha256: followed by 64 hexadecimal digits',
  ).describe('Image digest. Takes precedence over the tag.'),
  pullPolicy: choice('PullPolicy', ['Always', 'IfNotPresent', 'Never'])
    .default('IfNotPresent')
    .describe('Image pull policy.'),
  pullSecrets: z
    .array(secretName, { error: 'must be a list of Secret names, such as [registry-login]' })
    .default([])
    .describe('Image pull Secrets.'),
});

const MUST_BE_AMOUNTS = 'must be a map of resource quantities, such as {cpu: 250m, memory: 1Gi}';

/**
 * `auto` only marks the memory as unset, so the schema lists the amount that the default quota
 * gets.
 */
const memoryOf = (kind: 'requests' | 'limits', example: string, usual: string) =>
  usual === AUTO
    ? quantityOrAuto(example)
        .default(AUTO)
        .meta({ default: autoMemory(1)[kind] })
    : quantityOrNone(example).default(usual);

const requests = (cpu: string, memory: string) =>
  z
    .object(
      {
        cpu: quantityOrNone('250m').default(cpu).describe('CPU request. Empty sets no request.'),
        memory: memoryOf('requests', '1Gi', memory).describe(
          `Memory request. ${memory === AUTO ? 'If unset or auto, 256Mi per 4 GiB of storage.quota. ' : ''}Empty sets no request.`,
        ),
      },
      { error: MUST_BE_AMOUNTS },
    )
    .catchall(quantityOrNone('1Gi'));

/** @param why the reason for having no default CPU limit */
const limits = (memory: string, why: string) =>
  z
    .object(
      {
        cpu: quantityOrNone('2').default('').describe(`CPU limit. Empty sets no limit${why}.`),
        memory: memoryOf('limits', '2Gi', memory).describe(
          `Memory limit. ${memory === AUTO ? 'If unset or auto, 2Gi per 4 GiB of storage.quota. ' : ''}Empty sets no limit.`,
        ),
      },
      { error: MUST_BE_AMOUNTS },
    )
    .catchall(quantityOrNone('2Gi'));

export const resources = section({
  requests: requests('100m', AUTO).prefault({}).describe('Resource requests for each member.'),
  limits: limits(AUTO, ', which avoids leader elections caused by throttling')
    .prefault({})
    .describe('Resource limits for each member.'),
});

const jobResources = section({
  requests: requests('50m', '96Mi').prefault({}).describe('Resource requests for the job.'),
  limits: limits('256Mi', '').prefault({}).describe('Resource limits for the job.'),
});

export const reconcile = section({
  resources: jobResources
    .prefault({})
    .describe('Resource requests and limits for the reconciler and the other small pods.'),
});

export const platform = choice('Platform', ['auto', 'generic', 'openshift', 'gke-autopilot'])
  .default('auto')
  .describe(
    'Kubernetes distribution, for those whose admission rules need different pods. The chart and the Pulumi program detect it; set it for the Pulumi component, and when rendering without cluster access.',
  );

export const podSecurityContext = section({
  fixedUser: flag()
    .default(true)
    .describe(
      'Run pods as user and group 65532, unless podSpec.securityContext names others. Set to false if the platform assigns runAsUser, runAsGroup and fsGroup. On OpenShift, the platform always assigns them.',
    ),
});

const toleration = section({
  key: text('a taint key').optional().describe('Taint key to match.'),
  operator: choice('TolerationOperator', ['Exists', 'Equal', 'Lt', 'Gt'], {
    names: { Lt: 'lessThan', Gt: 'greaterThan' },
  })
    .optional()
    .describe('How the taint value is compared.'),
  value: text('a quoted taint value').optional().describe('Taint value to match.'),
  effect: choice('TaintEffect', ['NoSchedule', 'PreferNoSchedule', 'NoExecute'])
    .optional()
    .describe('Taint effect to match.'),
  tolerationSeconds: wholeNumber('a number of seconds', 0, 2 ** 31)
    .optional()
    .describe('How long to tolerate a NoExecute taint.'),
}).describe('A toleration for member pods.');

export const placement = section({
  nodeSelector: z
    .record(z.string(), text('a quoted string'), {
      error: 'must be node labels, such as {disktype: ssd}',
    })
    .default({})
    .describe('Node selector for member and job pods.'),
  tolerations: z
    .array(toleration, { error: 'must be a list of tolerations' })
    .default([])
    .describe('Tolerations for member and job pods.'),
  affinity: verbatim('a Kubernetes affinity object')
    .default({})
    .describe('Affinity for member pods, in addition to the spreading over zones and nodes.'),
  topologyKey: text('a node label')
    .min(1, { error: 'must be a node label, such as topology.kubernetes.io/zone' })
    .default('kubernetes.io/hostname')
    .describe(
      'Node label that whenUnsatisfiable applies to. Members are also spread over zones and nodes where possible.',
    ),
  whenUnsatisfiable: choice('WhenUnsatisfiable', ['ScheduleAnyway', 'DoNotSchedule'])
    .default('ScheduleAnyway')
    .describe(
      'With DoNotSchedule, a new member stays Pending rather than share a node with another, or rather than leave fewer than three values of another topologyKey in use.',
    ),
  topologySpreadConstraints: z
    .array(
      verbatim('a constraint, such as {maxSkew: 1, topologyKey: topology.kubernetes.io/zone}'),
      {
        error:
          'must be a list of constraints, such as [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]',
      },
    )
    .default([])
    .describe(
      'Topology spread constraints that replace the default spreading, topologyKey and whenUnsatisfiable. labelSelector defaults to the member pods.',
    ),
  priorityClassName: objectName('the name of a PriorityClass')
    .default('')
    .describe('PriorityClass for member and job pods.'),
  leaderZones: z
    .array(
      text('a quoted zone name').regex(ZONE, {
        error:
          'must be one value of the node label topology.kubernetes.io/zone, such as eu-west-1a',
      }),
      { error: 'must be a list of zones, such as [eu-west-1a, eu-west-1b]' },
    )
    .default([])
    .describe(
      'Zones whose members are preferred as the leader. It does not affect scheduling or elections, and a change restarts no member.',
    ),
});

export const disruptionBudget = section({
  enabled: flag().meta(structural).default(true).describe('Create a PodDisruptionBudget.'),
  maxUnavailable: wholeNumber('a number of members', 0, 4)
    .default(1)
    .describe(
      'Maximum number of members that can be unavailable during node drains. 0 blocks drains.',
    ),
  unhealthyPodEvictionPolicy: choice('EvictionPolicy', ['IfHealthyBudget', 'AlwaysAllow'])
    .optional()
    .describe(
      'With AlwaysAllow, members that are not ready can always be evicted, so a broken member cannot block a drain.',
    ),
});
