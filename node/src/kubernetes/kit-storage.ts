// The `storage` section of kit.json: what the claims of members should be.

/** Fields that have their default value are absent. */
export interface KitStorage {
  /** A Kubernetes quantity, such as 8Gi. */
  readonly size: string;
  /** Raised by the user to replace the volumes. Defaults to 1. */
  readonly generation?: number;
  readonly class?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}
