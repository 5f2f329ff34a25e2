// The public API for other Pulumi programs.
export { adoptRetained } from './adoption.ts';
export * from './args.ts';
export { Backup, type ClusterBackupArgs } from './backup.ts';
export { BinnacleCluster, type BinnacleClusterArgs } from './binnacle-cluster.ts';
export { BinnacleImage, ImageBuilder, type BinnacleImageArgs } from './binnacle-image.ts';
export { CertificateAuthority, type CertificateAuthorityArgs } from './certificate-authority.ts';
export { readClientCredentials, type ClientCredentials } from './client-credentials.ts';
export { Monitoring, type ClusterMonitoringArgs } from './monitoring.ts';
export { Reconciler, type ReconcilerArgs } from './reconciler.ts';
