// Additions to member and job pods that a platform or an S3 store may require.
import { z } from 'zod';
import { annotations, labels, section, text, verbatim } from './fields.ts';

const list = <Entry extends z.ZodType>(entry: Entry, example: string) =>
  z.array(entry, { error: `must be a list, such as [${example}]` });

const object = (example: string) => list(verbatim(`an object, such as ${example}`), example);

const variable = z.looseObject(
  {
    name: text('a variable name'),
    value: text('a string; quote numbers and booleans').optional(),
  },
  { error: 'must be an environment variable, such as {name: TZ, value: UTC}' },
);

export const commonLabels = labels()
  .default({})
  .describe(
    "Additional labels for all resources and pods, including those created at run time. For the members' claims, use storage.labels.",
  );

export const commonAnnotations = annotations()
  .default({})
  .describe('Additional annotations for all resources. For pods, use podAnnotations.');

export const podLabels = labels()
  .default({})
  .describe('Additional labels for member pods only. Changing them restarts the members.');

export const podAnnotations = annotations()
  .default({})
  .describe('Annotations for all pods, for example to configure a service mesh.');

const annotationsFor = (whose: string) =>
  annotations().default({}).describe(`Further annotations for the ServiceAccount of ${whose}.`);

export const serviceAccount = section({
  annotations: annotations().default({}).describe('Annotations for all ServiceAccounts.'),
  memberAnnotations: annotationsFor('the members'),
  reconcileAnnotations: annotationsFor('the reconciler and its Jobs'),
  backupAnnotations: annotationsFor(
    'backups and restores, for example a cloud IAM role for the bucket',
  ),
});

export const extraEnv = list(variable, '{name: TZ, value: UTC}')
  .default([])
  .describe(
    'Additional environment variables for all pods. Set NODE_EXTRA_CA_CERTS to trust an S3 store with a private CA.',
  );

export const sidecars = object('{name: proxy, image: example.com/proxy:1}')
  .default([])
  .describe('Additional containers for member pods.');

export const initContainers = object('{name: prepare, image: example.com/prepare:1}')
  .default([])
  .describe(
    'Init containers for member pods. With restartPolicy: Always, they keep running as sidecars.',
  );

export const extraVolumes = object('{name: ca, configMap: {name: my-ca}}')
  .default([])
  .describe('Additional volumes for all pods.');

export const extraVolumeMounts = object('{name: ca, mountPath: /etc/ca}')
  .default([])
  .describe('Additional volume mounts for the member and job containers.');

export const podSpec = verbatim('a map of PodSpec fields, such as {schedulerName: my-scheduler}')
  .default({})
  .describe(
    'Additional Kubernetes PodSpec fields for all pods, such as schedulerName, runtimeClassName or dnsConfig. Each field of securityContext replaces the default of that field. Fields that have their own key, or that Binnacle manages, are rejected.',
  );
