// The server module: runs one member, from flag parsing to its listeners.
export {
  buildConfig,
  parseInitialCluster,
  type KubernetesConfig,
  type ServerConfig,
} from '../server-flags/index.ts';
export { ConsistentIndex, positionIn } from '../apply/index.ts';
export type { Discover, DiscoveryConfig } from '../server-flags/index.ts';
export {
  surveyDisk,
  surveyMembership,
  type DiskSurvey,
  assertFilesConsistent,
  divergenceIn,
  NotRebuiltError,
  Quarantine,
  markerPath,
  type DataCheckHooks,
} from '../integrity/index.ts';
export { clientServices } from './ports/client-services.ts';
export { BackgroundTasks } from './background/background-tasks.ts';
export { FLAG_SPECS } from '../server-flags/index.ts';
export { collectFlags, unknownVariables } from '../server-flags/index.ts';
export { ConfigError } from '../server-flags/index.ts';
export { forceNewClusterOffline } from './data-dir/restart.ts';
export { stateReport } from './states/report.ts';
export { tlsReport } from './tls/tls-report.ts';
export { findData } from './data-dir/found-data.ts';
export { plannedCluster, type BootstrapPlan } from '../member-data/bootstrap-plan.ts';
export { Failover } from './ports/failover.ts';
export { newRouter } from './peer-api/routing.ts';
export { LeaseForwarder } from './peer-api/lease-forwarder.ts';
export { learnerGuard } from './member/learner-guard.ts';
export type { Member } from './member/member.ts';
export type { MemberTransport } from './member/member-transport.ts';
export { openMember, publish, type OpenedMember } from './open-member.ts';
export { peerEndpoints } from './peer-api/peer-endpoints.ts';
export { PeerCalls } from './peer-api/peer-calls.ts';
export type { PeerRequester } from '../peer/index.ts';
export { dataPaths, type DataPaths } from '../server-flags/index.ts';
export { assertMovable } from '../member-data/movable.ts';
export {
  SnapshotError,
  placeSnapshot,
  type SnapshotStream,
} from '../member-data/place-snapshot.ts';
export {
  commitStaged,
  dropStaged,
  finishRestore,
  stageRestore,
  stagedRestore,
} from '../member-data/staging.ts';
export {
  markSuperseded,
  oldDirectories,
  readGeneration,
  readIfExists,
  removeOldData,
  siblingPaths,
  writeGeneration,
  writeAtomically,
} from '../member-data/siblings.ts';
export { Replay, type ReplayLimit } from '../member-data/replay.ts';
export {
  replaceMembers,
  writeInitialLog,
  writeRestoredMember,
  type RestoreWorld,
} from '../member-data/restored-member.ts';
export { formerMembers, membersOfData } from '../member-data/former-members.ts';
export {
  installationOf,
  keepEpoch,
  promotionIn,
  setPromotion,
} from '../member-data/promotion-mark.ts';
export { stepDownAsSuperseded } from './archive/step-down.ts';
export { StandbyPort } from './states/standby-port.ts';
export { checkConfig } from './check-config.ts';
export { startMember, type RunningMember } from './start-member.ts';
export type { ProcessExitHooks, StartExtras } from './start-args.ts';
export { openCertificates, peerTlsOf, type Certificates } from '../tls/index.ts';
export { BINNACLE_VERSION } from '../server-flags/index.ts';
export { registerGaugeVec } from '../diagnostics/index.ts';
export { archiveService } from './archive/service.ts';
export type { FlagSource } from '../server-flags/index.ts';
export type { OnFormerFlag } from '../server-flags/index.ts';
export { whileLocked } from './data-dir/while-locked.ts';
export { claimRestoredData, markRestoredAs } from './data-dir/misplaced-data.ts';
export type { KnownProgress } from './data-dir/force-new-cluster.ts';
