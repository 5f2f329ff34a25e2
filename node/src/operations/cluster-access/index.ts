// Finds a cluster and the credentials for it: in a job, in a local cluster or from flags.
export { openClient, secretFiles, type ClusterAccess, type ClusterTls } from './access.ts';
