// The paths and the response that members use to coordinate defragmentation.

export interface SpaceResponse {
  /** The database file size, which the quota limits. */
  readonly sizeBytes: number;
  /** The part that holds data. Only defragmentation reclaims the rest. */
  readonly inUseBytes: number;
  readonly isDefragmenting: boolean;
  /** The member's file system could not replace the database. */
  readonly cannotDefragment: boolean;
}

/** @throws Error if the fields are not a valid response */
export function spaceFrom(fields: Readonly<Record<string, unknown>>): SpaceResponse {
  const { sizeBytes, inUseBytes, isDefragmenting, cannotDefragment } = fields;
  if (typeof sizeBytes !== 'number' || typeof inUseBytes !== 'number')
    throw new Error('the response has no sizes');
  return {
    sizeBytes,
    inUseBytes,
    isDefragmenting: isDefragmenting === true,
    cannotDefragment: cannotDefragment === true,
  };
}
