// Flags, environment variables and the configuration file, as one immutable ServerConfig.
export type { AuditConfig } from './audit-config.ts';
export { collectFlags, unknownVariables, type FlagSource } from './collect-flags.ts';
export {
  parseInitialCluster,
  type KubernetesConfig,
  type ServerConfig,
  type TlsConfig,
} from './config.ts';
export type { Discover, DiscoveryConfig } from './discovery-config.ts';
export { durationMs } from './duration.ts';
export type { FeatureGates } from './feature-gates.ts';
export { FLAG_SPECS } from './flag-specs.ts';
export { ConfigError, LostDatabaseError } from './flag-values.ts';
export type { OnFormerFlag } from './former-flags.ts';
export {
  allListenUrls,
  clientAddresses,
  hostOf,
  isSecure,
  isSharedWithPlain,
  urlsForClients,
} from './listen-urls.ts';
export { clusterIdOf, memberIdOf } from './member-ids.ts';
export { dataPaths, type DataPaths } from './paths.ts';
export type { TracingConfig } from './tracing-config.ts';
export {
  areSameUrls,
  findAddress,
  resolveToSameUrls,
  withAddress,
  type FindAddress,
} from './url-equality.ts';
export { BINNACLE_VERSION, ETCD_VERSION, MIN_CLUSTER_VERSION } from './version.ts';
export { buildConfig } from './build-config.ts';
export { withoutSecrets } from './secret-flags.ts';
export { socketPathOf } from './flag-reader.ts';
export { parseTlsSettings, type TlsSettings } from './tls-settings.ts';
