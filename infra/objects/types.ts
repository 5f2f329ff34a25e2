// Kubernetes objects as plain data. The Pulumi program registers them, and tests compare the chart
// with them.
import type { ClusterConfig } from '../../node/src/operations/cluster-config/index.ts';
import type { Metadata } from './manifest.ts';

type Json = string | number | boolean | null | readonly Json[] | JsonObject;
export interface JsonObject {
  readonly [key: string]: Json;
}

/**
 * An object of any kind, as kubectl or Helm prints it. Those that the kit builds are a `Manifest`.
 */
export interface KubernetesObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata;
  /** spec, data, rules, … */
  readonly [section: string]: unknown;
}

/** The target namespace and the tool that manages the objects. */
export interface Deployment {
  readonly namespace: string;
  readonly managedBy: 'Pulumi' | 'Helm';
}

/** The input to every object builder in this directory. */
export interface ClusterSetup extends Deployment {
  readonly config: ClusterConfig;
}

/**
 * Whether another object has created this one, as a CronJob does its Jobs. Pulumi's Jobs belong to
 * a ServiceAccount.
 */
export const hasController = (metadata: object): boolean =>
  (metadata as { ownerReferences?: { kind?: string }[] }).ownerReferences?.some(
    ({ kind }) => kind !== 'ServiceAccount',
  ) === true;
