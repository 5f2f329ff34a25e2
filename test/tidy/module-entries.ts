// The files of each module that other modules may import, besides its index.ts. Prefer the index.
// Declare a file only if it is loaded on demand, or if going through the index would make `ctl`, a
// member or another command load code that it does not run.

/** Collections of small, independent files, each of which is an entry point. */
export const LIBRARIES = ["base","wire","platform","terminal"];

export const MODULE_ENTRIES: Readonly<Record<string, readonly string[]>> = {
'accounting': ["audit/audit.ts","audit/policy-file.ts","audit/verify.ts","limits/limit.ts"],
'backup': ["archive/catalog.ts","archive/history.ts","archive/promotions.ts","archive/ranges.ts","archive/reader.ts","archive/segment-listing.ts","archive/segment.ts","archive/timeline.ts","catalog.ts","destinations/credential-variables.ts","destinations/destination.ts","destinations/open-destination.ts","destinations/urls.ts","earlier-data.ts","encryption.ts","errors.ts","manifest.ts","owner.ts","read-backup.ts"],
'client': ["abort.ts","archive-summary.ts","errors.ts","export.ts","member-pages.ts","metrics-text.ts","plain-message.ts","retry.ts","tls-credentials.ts","transport.ts"],
'cluster-access': ["kit-cluster.ts","local-cluster.ts"],
'control-plane': ["static-pods/generate.ts"],
'integrity': ["history/small-file.ts"],
'kubeadm': ["member.ts","mount.ts","startup.ts"],
'kubectl': ["cluster-operations.ts","doctor.ts","job-commands.ts","open-commands.ts","session/session.ts"],
'kubernetes': ["addresses.ts","object-names.ts","plan-line.ts","schedule.ts","without-empty.ts"],
'member-data': ["joined-file.ts"],
'recovery': ["access/edit-database.ts","bootstrap-from/run-restore.ts","bootstrap-from/source.ts","offline/compressed-snapshot.ts","offline/restore-snapshot.ts","offline/snapshot-file.ts","offline/world.ts","peer-port.ts","point-in-time/replay-log.ts","point-in-time/restored-state.ts","quorum/older-data.ts","quorum/on-disks.ts","salvage/salvage.ts"],
'rotation': ["names.ts"],
'server': ["data-dir/while-locked.ts"],
'server-flags': ["audit-policy.ts","client-state.ts","duration.ts","flag-specs.ts","go-integer.ts","login-secret.ts","paths.ts","tls-policy.ts","version.ts"],
'standby': ["in-pod.ts"],
'status': ["names.ts","observe.ts","poll.ts","reconciler.ts"],
'telemetry': ["tracing/tracing.ts"],
};
