// Raw flag values, before config.ts gives them types. An invalid value raises a ConfigError before
// anything is modified.

/** The configuration is invalid. The message names the setting and what was expected. */
export class ConfigError extends Error {
  /**
   * Set if the flag is unknown or its value cannot be parsed, as opposed to a wrong combination.
   */
  readonly malformedFlag: string | undefined;

  constructor(message: string, malformedFlag?: string) {
    super(message);
    this.malformedFlag = malformedFlag;
    this.name = 'ConfigError';
  }
}

/** The database file is missing, or lacks commits that it once had. */
export class LostDatabaseError extends ConfigError {}

/** Flags that were set, as text. */
export type FlagValues = ReadonlyMap<string, string>;
