// The types of the Kubernetes objects that the kit creates. Those of built-in kinds come from
// Pulumi's SDK, which is generated from the Kubernetes API.
import type {
  apps,
  batch,
  core,
  networking,
  policy,
  rbac,
} from '@pulumi/kubernetes/types/input.js';
import type { OutputInstance } from '@pulumi/pulumi';

/** A Pulumi input type as read-only data, without promises and outputs. */
type Plain<T> = T extends Promise<unknown> | OutputInstance<unknown>
  ? never
  : { readonly [Key in keyof T]: Plain<T[Key]> };

export type Container = Plain<core.v1.Container>;
export type EnvVar = Plain<core.v1.EnvVar>;
export type PodSecurityContext = Plain<core.v1.PodSecurityContext>;
export type PodSpec = Plain<core.v1.PodSpec>;
export type PodTemplate = Plain<core.v1.PodTemplateSpec>;
export type Probe = Plain<core.v1.Probe>;
export type SecurityContext = Plain<core.v1.SecurityContext>;
export type ServicePort = Plain<core.v1.ServicePort>;
export type SpreadConstraint = Plain<core.v1.TopologySpreadConstraint>;
export type ClaimTemplate = Plain<core.v1.PersistentVolumeClaim>;
export type Volume = Plain<core.v1.Volume>;
export type VolumeMount = Plain<core.v1.VolumeMount>;
export type VolumeProjection = Plain<core.v1.VolumeProjection>;
export type JobSpec = Plain<batch.v1.JobSpec>;
export type CronJobSpec = Plain<batch.v1.CronJobSpec>;
export type DeploymentSpec = Plain<apps.v1.DeploymentSpec>;
export type NetworkPeer = Plain<networking.v1.NetworkPolicyPeer>;
export type NetworkPort = Plain<networking.v1.NetworkPolicyPort>;
export type PolicyRule = Plain<rbac.v1.PolicyRule>;

type Strings = Readonly<Record<string, string>>;

export interface Metadata {
  readonly name: string;
  readonly namespace: string;
  readonly labels: Strings;
  readonly annotations?: Strings;
}

/** The fields that the kit sets in cert-manager's and the Prometheus Operator's resources. */
export type CertificateSpec = Plain<{
  secretName: string;
  secretTemplate: { labels: Strings; annotations: Strings };
  commonName: string;
  dnsNames?: string[];
  ipAddresses?: string[];
  isCA?: boolean;
  usages: string[];
  duration: string;
  renewBefore: string;
  issuerRef: { name: string; kind: string; group: string };
  privateKey: { algorithm: 'ECDSA' | 'RSA'; size: number; rotationPolicy: 'Always' | 'Never' };
}>;
export type IssuerSpec = Plain<{ selfSigned: Strings } | { ca: { secretName: string } }>;
export type Relabeling = Plain<
  | { action: 'keep'; sourceLabels: string[]; regex: string }
  | { targetLabel: string; replacement: string }
>;
export type AlertRule = Plain<{
  alert: string;
  expr: string;
  for?: string;
  labels: Strings;
  annotations: Strings;
}>;

interface Bodies {
  ServiceAccount: { automountServiceAccountToken: boolean };
  Role: { rules: rbac.v1.PolicyRule[] };
  RoleBinding: { roleRef: rbac.v1.RoleRef; subjects: rbac.v1.Subject[] };
  ConfigMap: { data: Strings };
  Service: { spec: core.v1.ServiceSpec };
  PersistentVolumeClaim: { spec: core.v1.PersistentVolumeClaimSpec };
  StatefulSet: { spec: apps.v1.StatefulSetSpec };
  Deployment: { spec: apps.v1.DeploymentSpec };
  Job: { spec: batch.v1.JobSpec };
  CronJob: { spec: batch.v1.CronJobSpec };
  PodDisruptionBudget: { spec: policy.v1.PodDisruptionBudgetSpec };
  NetworkPolicy: { spec: networking.v1.NetworkPolicySpec };
  Certificate: { spec: CertificateSpec };
  Issuer: { spec: IssuerSpec };
  PrometheusRule: { spec: { groups: { name: string; rules: AlertRule[] }[] } };
  ServiceMonitor: {
    spec: {
      selector: { matchLabels: Strings };
      endpoints: { port: string; path: string; interval: string; relabelings: Relabeling[] }[];
    };
  };
}

export type Kind = keyof Bodies;

/** An object of one of these kinds. Checking `kind` narrows it. */
export type Manifest<Of extends Kind = Kind> = {
  [K in Of]: { readonly apiVersion: string; readonly kind: K; readonly metadata: Metadata } & Plain<
    Bodies[K]
  >;
}[Of];
