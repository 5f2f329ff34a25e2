// What a database records when one cluster replaces another. See docs/design/standby.md.

/** Clusters are named NAMESPACE/NAME, or NAME outside Kubernetes. */
export const CLUSTER_REFERENCE = /^([a-z0-9][a-z0-9-]{0,62}\/)?[A-Za-z0-9][\w.-]{0,252}$/;

/** The fact that a cluster has stopped serving. */
export interface StepDown {
  /** Random. */
  readonly id: string;
  readonly successor: string;
  /** The ID of its installation. Absent in older records. */
  readonly successorId?: string | undefined;
  /** The successor was already promoted, so this entry promotes nobody. */
  readonly isSuperseded: boolean;
}

/** What a promoted cluster keeps in its database, and writes to destinations. */
export interface PromotionMark {
  /** Random. */
  readonly id: string;
  readonly epoch: number;
  /** `detached` starts a drill, which replaces no cluster and is never announced. */
  readonly kind: 'planned' | 'forced' | 'detached';
  readonly cluster: string;
  readonly clusterId: string;
  /** Older records have no installations. */
  readonly installation?: string | undefined;
  /** The cluster that it replaces. */
  readonly source: string;
  readonly sourceId: string;
  readonly sourceInstallation?: string | undefined;
  /** The installation of the source's successor, which it replaces too. */
  readonly discarded?: string | undefined;
  readonly formerMembers: readonly string[];
}

/** The installations that a promotion replaces. */
export const replacedBy = ({ sourceInstallation, discarded }: PromotionMark): string[] =>
  [sourceInstallation, discarded].filter((id) => id !== undefined);
