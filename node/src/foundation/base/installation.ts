// An installation is one deployment of a cluster. Its identity is stored outside the database, so
// that no restore rewinds it and no copy inherits it. See docs/design/standby.md.

export interface Installation {
  /** 16 random hexadecimal digits. */
  readonly id: string;
  /** Each promotion exceeds the epoch of the installation that it replaces. */
  readonly epoch: number;
}

/** Another cluster, as a step-down or an announcement names it. */
export interface NamedInstallation {
  /** NAMESPACE/NAME, or NAME outside Kubernetes. */
  readonly name: string;
  /** Absent in older records. */
  readonly id: string | undefined;
}

export const installationText = ({ id, epoch }: Installation): string => `${id}.${epoch}`;

export function parseInstallation(text: string): Installation | undefined {
  const [, id, epoch] = /^([0-9a-f]{16})\.(\d{1,9})$/.exec(text) ?? [];
  return id === undefined ? undefined : { id, epoch: Number(epoch) };
}
