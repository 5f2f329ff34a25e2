// Standard Helm chart values, in addition to the keys in
// node/src/operations/cluster-config/index.ts.
import { z } from 'zod';
import {
  domain,
  flag,
  objectName,
  section,
  text,
  verbatim,
} from '../../node/src/operations/cluster-config/fields.ts';

const globals = z
  .looseObject({
    imageRegistry: text('a registry, such as registry.example.com')
      .default('')
      .describe('Overrides image.registry for every chart in the release.'),
    imagePullSecrets: z
      .array(z.union([objectName('the name of a Secret'), verbatim('an object with a name')]), {
        error: 'must be a list of Secret names, such as [registry-login]',
      })
      .default([])
      .describe('Image pull Secrets, in addition to image.pullSecrets.'),
    defaultStorageClass: objectName('the name of a StorageClass')
      .default('')
      .describe('StorageClass for volumes that do not specify one.'),
    storageClass: objectName('the name of a StorageClass')
      .default('')
      .describe('Alias for defaultStorageClass.'),
  })
  .prefault({})
  .describe('Global values shared by every chart in the release.');

/** Keys that exist only in the chart. */
export const conventions = section({
  global: globals,
  nameOverride: text('a name').default('').describe('Replaces the chart name in resource names.'),
  fullnameOverride: text('a name')
    .default('')
    .describe(
      'Prefix for resource names. Defaults to a prefix derived from the release name. Cannot be changed after the cluster is created.',
    ),
  clusterDomain: domain('a domain, such as cluster.local')
    .default('cluster.local')
    .describe('Alias for tls.clusterDomain, which parent charts read under this name.'),
  renderJobs: flag()
    .default(false)
    .describe(
      'Include the Jobs when the chart is rendered without cluster access (helm template, Argo CD). Their image can then be changed only through the values.',
    ),
  extraDeploy: z
    .array(z.union([verbatim('an object'), text('an object as YAML')]), {
      error: 'must be a list of Kubernetes objects, each a mapping or a template string',
    })
    .default([])
    .describe('Additional objects to deploy with the release. Strings are rendered as templates.'),
});
