// A history is plain data: how the sites are set up, and the steps. A step that does not apply to
// its site at that time goes to another one or is skipped, so any part of a history is a history too.

export const SITES = ['east', 'west', 'north'] as const;
/** The copy exists only during a step. */
export type SiteName = (typeof SITES)[number] | 'copy';

export interface Setup {
  readonly members: 1 | 3;
  readonly tls: 'plain' | 'mutual';
  readonly sites: 'own destinations' | 'one destination' | 'equal names';
  readonly archives: boolean;
  readonly declaresClient: boolean;
  readonly encrypts: boolean;
  readonly compresses: boolean;
  readonly startsWithLastRelease: boolean;
}

export interface Step {
  readonly step: string;
  readonly site: SiteName;
  /** Selects among the step's possibilities, such as the backups that exist. */
  readonly choice: number;
}

export interface History {
  readonly setup: Setup;
  readonly steps: readonly Step[];
}
