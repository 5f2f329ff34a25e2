/** What the image is built from, relative to the clone. */
export const SOURCES: readonly string[];

/** Calls `build`, unless the sources, options and results are unchanged since the last call. */
export function unlessCurrent(
  step: {
    readonly sources: readonly string[];
    readonly results: readonly string[];
    readonly options?: object;
    /** A directory for the state of the last call. */
    readonly record: string;
  },
  build: () => void,
): void;
