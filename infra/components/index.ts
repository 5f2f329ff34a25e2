// The public API for other Pulumi programs. Start reading at binnacle-cluster.ts, which combines:
//
//   binnacle-image.ts      the image
//   members.ts             the StatefulSet
//   reconciler.ts          the certificates, and the declared clients
//   discovery.ts           the Services for peers and clients
//   disruption-budget.ts   the PodDisruptionBudget
//   backup.ts              the backup CronJobs, and the archiver
//   monitoring.ts          the alerts and the dashboard
//
// The manifests come from ../objects. Each file in workarounds/ starts with the behavior of Pulumi
// that it works around.
export { adoptRetained } from './workarounds/adoption.ts';
export * from './args.ts';
export { Backup, type ClusterBackupArgs } from './backup.ts';
export { BinnacleCluster, type BinnacleClusterArgs } from './binnacle-cluster.ts';
export { BinnacleImage, ImageBuilder, type BinnacleImageArgs } from './binnacle-image.ts';
export { readClientCredentials, type ClientCredentials } from './client-credentials.ts';
export { Monitoring, type ClusterMonitoringArgs } from './monitoring.ts';
export { Reconciler, type ReconcilerArgs } from './reconciler.ts';
