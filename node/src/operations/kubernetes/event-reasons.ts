// Every Event that Binnacle records. docs/reference/events.md is generated from this table, so the
// texts are Markdown and their links are relative to that page.

export interface EventInfo {
  readonly type: 'Normal' | 'Warning';
  readonly meaning: string;
  /** What an operator should do. Every warning has one. */
  readonly action?: string;
}

const normal = (meaning: string, action?: string): EventInfo => ({
  type: 'Normal',
  meaning,
  ...(action !== undefined && { action }),
});

const warning = (meaning: string, action: string): EventInfo => ({
  type: 'Warning',
  meaning,
  action,
});

const RECOVERY = '../tasks/disaster-recovery.md';
const REPLACE_VOLUMES = '../tasks/replace-volumes.md';

export const MEMBERSHIP_EVENTS = {
  AllVolumesEmpty: warning(
    'No member has data, and the cluster will not start empty: either a cluster existed before, or `bootstrap.from` is set and some configured members are missing.',
    `If the StatefulSet was scaled down, scale it back up. Otherwise [restore a backup](${RECOVERY}), or delete the ConfigMap \`<name>-cluster\` to abandon the data.`,
  ),
  BackupsFound: warning(
    'No member has data, and `backup.destination` or `backup.secondary` has backups of the cluster, so it will not start empty.',
    `[Restore a backup](${RECOVERY}) with the command in the message, or set \`backup.startEmpty\`.`,
  ),
  CopiedData: warning(
    'The volume was copied from a cluster with another name or namespace. The member does not start or contact any peer.',
    '[Adopt the copy](../tasks/disaster-recovery.md#adopt-copied-volumes). If only this volume is wrong, take a snapshot of it, and then delete its PersistentVolumeClaim and the pod.',
  ),
  ForeignData: warning(
    'The cluster ID on the volume differs from the one in the cluster state ConfigMap. The member does not start.',
    'Attach the correct volume. If this one is not needed here, take a snapshot of it, and then delete the PersistentVolumeClaim and the pod.',
  ),
  ForeignRecord: warning(
    'The cluster state ConfigMap names a different cluster than the one that is running. Members with empty volumes cannot join.',
    'Delete the ConfigMap `<name>-cluster`. The leader recreates it.',
  ),
  DataDiverged: warning(
    "The member's data contradicts the cluster's history, and may be the only copy of some writes. The member does not start.",
    'Copy the volume, then [recover the member](../tasks/disaster-recovery.md#recover-a-diverged-member).',
  ),
  ForeignVolume: warning(
    "The volume holds another pod's data. The member does not start.",
    'If volumes were swapped, attach each to its own pod. If this one is a copy, take a snapshot of it, and then delete its PersistentVolumeClaim and the pod.',
  ),
  InvalidCertificate: warning(
    'A joining pod found that its certificates lack its name, or that members would reject them. It waits, except that a replaced or temporary member joins without its name in the server certificate.',
    '[Correct the Secret](../tasks/certificate-issuers.md#correct-a-rejected-certificate). The pod continues automatically.',
  ),
  OverlookedData: warning(
    'A backup was restored automatically although this volume had data, which may be newer. The member keeps it, and does not start.',
    'Choose which data to keep, as the message describes.',
  ),
  OlderData: warning(
    'The volume lacks writes that the cluster had, and no member with newer data is running.',
    'Start the other members. If their data is lost, run `kubectl binnacle recover --force`.',
  ),
  VolumesReverted: warning(
    'Older copies of all volumes were put back. The cluster continues from the newest, with its last users and a raised revision.',
    'Nothing, if that was intended. Otherwise, restore a backup.',
  ),
  NobodyToJoin: warning(
    'The member must rejoin the cluster, but there is no member to join. Its own data is untouched.',
    `Run \`kubectl binnacle recover\` or restore a backup, as the message advises. See [Recover a cluster](${RECOVERY}).`,
  ),
  NotLeft: warning(
    'A member stopped during a scale-down without leaving the cluster.',
    'Nothing if the other members have quorum: the leader removes it. Otherwise scale back up.',
  ),
  OrderWithdrawn: warning(
    'A restore or recovery request was canceled, because the cluster has quorum and did not apply it. The data is unchanged.',
    'Start the restore or recovery again if you still need it.',
  ),
};

export const ROLLOUT_EVENTS = {
  MemberUpdated: normal(
    'A running member was stopped for a rolling update, because the new template is proven and the other members are healthy.',
  ),
  MemberRolledBack: normal(
    'A member that failed with the new pod template was stopped, so that it is recreated from the previous one.',
  ),
  OutdatedPodReplaced: normal(
    'A pod that was down and had an outdated template was deleted, so that it is recreated from the newest one.',
  ),
  RolloutContinues: normal('All members can vote again, so a paused rolling update resumes.'),
  RolloutFailed: warning(
    'A member failed with the new pod template, and works again with the previous one. The new one is not tried again.',
    'Correct the setting that the message names. See [Rolling updates](../tasks/rolling-updates.md#if-an-update-fails).',
  ),
  RolloutHeld: normal(
    'A rolling update is paused, because replacing a running member while another is down could lose quorum.',
    'Bring back the member named in the message. See [Rolling updates](../tasks/rolling-updates.md).',
  ),
  SpreadRelaxed: warning(
    'An existing member could not be scheduled under a new `DoNotSchedule` constraint, so it was started without it.',
    `Add nodes, then [move the members](${REPLACE_VOLUMES}).`,
  ),
};

export const STORAGE_EVENTS = {
  DataCorrupt: warning(
    "A page of a member's database is damaged. The member is rebuilt as soon as another provides an intact copy.",
    'Check the disk and memory of its node. See [BinnacleDataCorrupt](../alerts/data-corrupt.md).',
  ),
  DataNoMajority: warning(
    'Members have different data, and no checksum shows whose is correct. Nothing is rebuilt.',
    'Compare the members and choose. See [BinnacleDataNoMajority](../alerts/data-no-majority.md).',
  ),
  DataRebuilt: normal("A member replaced its corrupt database with a healthy member's."),
  DatabaseFull: warning(
    'The keys and the history that is retained do not fit the quota. Writes are rejected.',
    'Delete keys and compact the history, or increase `storage.quota`. See [Disk space](../tasks/disk-space.md).',
  ),
  Defragmenting: normal('The leader started defragmenting a member to reclaim free space.'),
  HistoryCompacted: normal(
    'The database was full, so the leader compacted the history that `autoCompaction` does not retain.',
  ),
  SpaceRecovered: normal('The leader disarmed the NOSPACE alarm. Writes are accepted again.'),
  SpaceRecoveryBlocked: warning(
    'The database is full, and automatic recovery is waiting for a member that is down.',
    'Bring the member back, or [compact, defragment and disarm the alarm](../tasks/disk-space.md) manually.',
  ),
  VolumeLargerThanRequested: warning(
    'A volume is larger than its configured size, for example after a rollback. It keeps working, but cannot shrink in place.',
    `Set the key named in the message to the actual size, or [replace the volumes](${REPLACE_VOLUMES}).`,
  ),
  VolumeClassIgnored: warning(
    '`storage.class` differs from the class of existing volumes, which keep theirs.',
    `Raise \`storage.generation\` to [replace the volumes](${REPLACE_VOLUMES}), or set the class back.`,
  ),
  VolumeReplacement: normal('A step in the replacement of a volume. The message says which.'),
  VolumeReplacementWaiting: warning(
    'The replacement of a volume has made no progress for a minute.',
    `Fix the cause given in the message, or [revert the change](${REPLACE_VOLUMES}#if-it-does-not-finish).`,
  ),
  VolumesGrown: normal('The reconciler requested the expansion of volumes.'),
};

export const RECONCILE_EVENTS = {
  CaCreated: normal('The cluster CA was created in the Secret `<name>-ca`.'),
  CertificateIssued: normal(
    'A server, peer or client certificate was issued. The message says why.',
  ),
  RotationStarted: normal(
    'CA rotation, step 1: the issuer has a new CA, which is now added to the trusted ones.',
  ),
  TrustWidened: normal(
    'CA rotation, step 2: both CAs are trusted, and the new one now issues certificates.',
  ),
  LeavesReissued: normal(
    'CA rotation, step 3: all certificates come from the new CA, and the old one is being removed.',
  ),
  RotationDone: normal('The CA rotation completed. The old CA is no longer trusted.'),
  TlsModeChanged: normal(
    'The TLS policy was set, at installation or as one step of a `tls.mode` change.',
  ),
  ClientsUpdated: normal('Users, roles or limits were changed to match a new `clients` setting.'),
  ClientDriftCorrected: warning(
    'Users, roles or limits of declared clients had been changed by hand or by a restore, and were set back.',
    'To keep such a change, make it in `clients`. See [Declare clients](../tasks/declare-clients.md).',
  ),
  ClientsDisconnected: warning(
    'A CA was retired while the named clients still used its certificates.',
    'Restart them with the current Secret. To wait for them next time, do not leave [`tls.oldCaIdleMinutes`](../tasks/certificates.md#wait-for-clients) at 0.',
  ),
  ClientSecretWritten: normal("A declared client's Secret was written. The message says why."),
  ReconcileFailed: warning(
    'The reconciler could not bring certificates, the TLS mode, clients or volumes to the configured state.',
    'Fix the cause given in the message. The reconciler then continues. See [Check that a change is applied](../tasks/check-convergence.md).',
  ),
};

export const BACKUP_EVENTS = {
  BackupFailed: warning(
    'A backup or its verification failed.',
    'Fix the cause given in the message, then run `kubectl binnacle backup`. See [Troubleshoot backups](../tasks/backup-and-restore.md#troubleshoot-backups).',
  ),
  BackupVerified: normal('A backup was verified by restoring it into a temporary member.'),
  BootstrapFailed: warning(
    'The restore of `bootstrap.from`, or the check of a new cluster for earlier backups, failed and will be retried. The cluster does not serve clients until it succeeds.',
    'Check the log of the Deployment `<name>-bootstrap` or `<name>-bootstrap-secondary`, then correct the setting that the message names, or the access to that destination. `backup.startEmpty` skips the check.',
  ),
  BootstrapRequested: normal(
    'No volume has data, so the members requested the restore of `bootstrap.from`.',
  ),
  BecameStandby: normal(
    'The cluster set its data aside, because the cluster in `standby.from` has replaced it, or because a drill has ended. It now follows that cluster.',
  ),
  Promoted: normal(
    'The standby was promoted. The message says up to when its data is complete.',
    'Remove `standby.promote` from the configuration.',
  ),
  PromotionRefused: warning(
    'A forced promotion was refused, because it would discard the writes of the cluster that has taken over.',
    'Follow that cluster, or name it in `standby.discardSuccessor` as the message shows.',
  ),
  RoleUnknown: warning(
    'A starting member cannot read the destination of `standby.from`, so it does not know whether that cluster has replaced its own. It serves no clients.',
    'Restore access to that destination. If the other cluster was not promoted, set `standby.promote: forced`.',
  ),
  Bootstrapped: normal(
    'The restore of `bootstrap.from` completed.',
    'If the cluster has a new CA, [restart its clients](../tasks/disaster-recovery.md#restart-clients-if-the-ca-is-new).',
  ),
};

export const EVENT_REASONS = {
  ...MEMBERSHIP_EVENTS,
  ...ROLLOUT_EVENTS,
  ...STORAGE_EVENTS,
  ...RECONCILE_EVENTS,
  ...BACKUP_EVENTS,
};

export type EventReason = keyof typeof EVENT_REASONS;
