// The top-level commands of `binnacle`. Each is loaded on demand, because a running member needs
// none of them. Help and completion are generated from this table and the programs' own tables.
import type { Program } from '../terminal/commands.ts';
import { columns, section } from '../terminal/help.ts';

export interface Entry {
  readonly name: string;
  readonly summary: string;
  /**
   * Loads either the program with this name, or a program named `binnacle` that has such a command.
   * Absent for the commands in about.ts.
   */
  readonly load?: () => Promise<Program>;
}

interface Group {
  readonly title: string;
  readonly entries: readonly Entry[];
}

/** The image is built with images/binnacle/local-commands.ts in place of this file. */
const local = async (): Promise<Program> => (await import('./local-commands.ts')).LOCAL;

/** On a control plane node, `status` shows the member that kubeadm runs. */
async function status(): Promise<Program> {
  const { kubeadmMember } = await import('../../operations/kubeadm/member.ts');
  if (kubeadmMember() === undefined) return local();
  return (await import('./kubeadm/status.ts')).NODE_STATUS;
}

const GROUPS: readonly Group[] = [
  {
    title: 'Local cluster commands',
    entries: [
      {
        name: 'up',
        summary: 'Start the local cluster described in cluster.yaml, creating the file if needed',
        load: local,
      },
      {
        name: 'status',
        summary: 'Show the members of the local cluster, or of this control plane node',
        load: status,
      },
      {
        name: 'env',
        summary: 'Print the etcdctl environment variables for the local cluster',
        load: local,
      },
      { name: 'stop', summary: 'Stop the local cluster and keep its data', load: local },
    ],
  },
  {
    title: 'Commands for any running cluster',
    entries: [
      {
        name: 'ctl',
        summary: 'Run etcdctl-compatible commands',
        load: async () => (await import('./ctl.ts')).CTL,
      },
      {
        name: 'doctor',
        summary: 'Diagnose problems and suggest fixes',
        load: async () => (await import('./doctor.ts')).DOCTOR,
      },
      {
        name: 'top',
        summary: 'Show storage and request load by key prefix and by client',
        load: async () => (await import('./top.ts')).TOP,
      },
      {
        name: 'console',
        summary: 'Start a local web console for keys, usage, live changes, leases and health',
        load: async () => (await import('./console.ts')).CONSOLE,
      },
      {
        name: 'limits',
        summary: 'Manage rate limits and quotas',
        load: async () => (await import('./limits.ts')).LIMITS,
      },
      {
        name: 'backup',
        summary: 'Create and manage verified backups in a directory or a bucket',
        load: async () => (await import('./backup.ts')).BACKUP,
      },
      {
        name: 'archive',
        summary: 'Archive the log continuously for point-in-time recovery',
        load: async () => (await import('./archive.ts')).ARCHIVE,
      },
      {
        name: 'restore',
        summary: 'Restore a backup into a new cluster or over a running one',
        load: async () => (await import('./restore.ts')).RESTORE,
      },
      {
        name: 'migrate',
        summary: 'Show or finalize a migration from etcd',
        load: async () => (await import('./migrate.ts')).MIGRATE,
      },
    ],
  },
  {
    title: 'Kubernetes commands',
    entries: [
      {
        name: 'kubectl',
        summary: 'Manage a cluster on Kubernetes (also available as `kubectl binnacle`)',
        load: local,
      },
      {
        name: 'static-pods',
        summary: "Generate the backup pod for kubeadm's control plane nodes",
        load: local,
      },
    ],
  },
  {
    title: 'Maintenance commands',
    entries: [
      {
        name: 'util',
        summary: "Run etcdutl-compatible commands on a stopped member's files",
        load: async () => (await import('./util.ts')).UTIL,
      },
      {
        name: 'audit',
        summary: 'Verify and print audit logs',
        load: async () => (await import('./audit.ts')).AUDIT,
      },
      {
        name: 'recover',
        summary: 'Recover from permanent quorum loss using the newest surviving disk',
        load: async () => (await import('./recover.ts')).RECOVER,
      },
      {
        name: 'recover-node',
        summary: 'Rejoin or restore the member of a control plane node that has lost its data',
        load: async () => (await import('./kubeadm/recover-node.ts')).RECOVER_NODE,
      },
      {
        name: 'reconcile',
        summary: 'Apply the configuration of a cluster (run by pods in Kubernetes)',
        load: async () => (await import('./reconcile.ts')).RECONCILE,
      },
      {
        name: 'bootstrap',
        summary: 'Restore bootstrap.from into a cluster without data (run by the kit)',
        load: async () => (await import('./bootstrap.ts')).BOOTSTRAP,
      },
      {
        name: 'backup-agent',
        summary: 'Back up the member of a control plane node (run by a static pod)',
        load: async () => (await import('./kubeadm/backup-agent.ts')).BACKUP_AGENT,
      },
    ],
  },
  {
    title: 'Other commands',
    entries: [
      { name: 'help', summary: 'Show help for a command' },
      { name: 'completion', summary: 'Print a shell completion script for bash, zsh or fish' },
      { name: 'version', summary: 'Print the version' },
    ],
  },
];

export const ENTRIES: readonly Entry[] = GROUPS.flatMap(({ entries }) => entries);

type Row = readonly [name: string, summary: string];

/** @param subcommands listed after their top-level command, by its name */
export function commandSections(subcommands?: ReadonlyMap<string, readonly Row[]>): string {
  return GROUPS.map(({ title, entries }) => {
    const rows = entries.flatMap(({ name, summary }): Row[] => [
      [name, summary],
      ...(subcommands?.get(name) ?? []),
    ]);
    return section(title, columns(rows));
  }).join('');
}
