// The local cluster of `binnacle up`. Start reading at run.ts.
export { startDetached, supervise } from './detach.ts';
export { printEnvironment } from './environment.ts';
export { Paths } from './paths.ts';
export { runCluster } from './run.ts';
export { showStatus } from './status.ts';
export { stopCluster } from './stop.ts';
export { ownLocation, unusedBackupSettings } from './backup-location.ts';
export { readConfigStatus } from './config-status.ts';
export { parseLocalConfig } from './config-watch.ts';
