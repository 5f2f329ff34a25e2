// What a preview or an import reports. The console's page reads it as JSON, so this file has no
// imports, and keys are text in which each invalid UTF-8 byte is the surrogate U+DC00 + byte.

export interface ImportedKey {
  readonly key: string;
  /** `leased` and `expired` are new keys whose original lease still exists, or no longer does. */
  readonly outcome: 'new' | 'replaced' | 'kept' | 'leased' | 'expired';
}

/** The report after one batch. The numbers are running totals, and the lists cover this batch. */
export interface ImportLine {
  /** Keys of the file, whatever their outcome. */
  readonly read: number;
  readonly added: number;
  readonly replaced: number;
  /** Existing keys with another value, which are left unchanged on request. */
  readonly kept: number;
  readonly same: number;
  /** New keys that are attached to their original lease. */
  readonly leased: number;
  /** New keys whose lease no longer exists. They are skipped unless the user opts in. */
  readonly expired: number;
  readonly revision: number;
  /** Keys that were skipped because another client wrote them after the preview. */
  readonly changed: readonly string[];
  /** Only the first keys of each outcome are named. */
  readonly keys: readonly ImportedKey[];
}
