// A cluster as its operator sees it. A driver deploys the settings, and runs the commands.
import type { ClientOptions } from '../../node/src/foundation/client/index.ts';
import type { Setup, SiteName } from './history.ts';
import { must } from './invariants.ts';
import type { Backup, Credential, Store, Write } from './model.ts';

export const PERMISSIONS = [{ prefix: '/app/', access: 'readwrite' }];

export interface Source {
  readonly cluster: string;
  readonly destination: object;
  readonly timeline?: string;
}

/** The keys that mean the same in cluster.yaml and in the chart's values. */
export interface Settings {
  readonly members: number;
  readonly tls: { mode: string; caGeneration: number; certificateGeneration: number };
  readonly clients: Readonly<Record<string, { credentialGeneration: number; permissions: object }>>;
  readonly backup: { readonly continuous: boolean; readonly compression: string };
  /** With the keys in the file `key`. */
  readonly encrypts: boolean;
  readonly bootstrap?: { readonly from: object } | undefined;
  readonly standby?:
    | {
        readonly from?: Source | undefined;
        readonly promote?: string | undefined;
        readonly stepDownFor?: string | undefined;
        readonly discardSuccessor?: string;
      }
    | undefined;
}

export interface Result {
  readonly isOk: boolean;
  readonly stdout: string;
  readonly output: string;
}

/** What the sites of a history share. */
export interface Surroundings {
  readonly directory: string;
  readonly setup: Setup;
  readonly store: Store;
  readonly log: (line: string) => void;
}

export abstract class Site implements AsyncDisposable {
  readonly name: SiteName;
  settings: Settings;
  readonly earlierSettings: Settings[] = [];
  /** As its status has said since its last start. */
  appliedSettings: Settings | undefined;
  runsLastRelease: boolean;
  /** Its logs are kept. */
  hasFailed = false;
  protected readonly log: (line: string) => void;

  // The model's view of the site.
  role: 'unused' | 'primary' | 'standby' | 'stepped down' = 'unused';
  store: Store;
  /** Clients are sent to it. */
  hasClients = false;
  mayAcknowledge = false;
  /** The backups that the retention promises, oldest first. */
  backups: Backup[] = [];
  /** The writes since then can be selected by revision or time. */
  archivedSince: Write | undefined;
  /** The primary that it has replaced, and a write in the archive of that one. */
  predecessor: { readonly site: Site; readonly write: Write } | undefined;
  /** What the last restore has replaced. */
  undoesTo: Write | undefined;
  /** Runs the last backup or restore again, with the same flags. */
  repeat: (() => Promise<void>) | undefined;
  /** The state in the copies of its disks. */
  copied: Write | undefined;
  /** Files that were at its destination before it encrypted. */
  plainFiles: ReadonlySet<string> | undefined;
  readonly declared = new Map<string, Credential & { readonly generation: number }>();

  constructor(name: SiteName, { setup, store, log }: Surroundings) {
    this.name = name;
    this.store = store;
    this.log = log;
    this.runsLastRelease = setup.startsWithLastRelease;
    const app = { credentialGeneration: 1, permissions: PERMISSIONS };
    this.settings = {
      members: name === 'east' ? setup.members : 1,
      tls: { mode: setup.tls, caGeneration: 1, certificateGeneration: 1 },
      clients: setup.declaresClient ? { app } : {},
      backup: { continuous: setup.archives, compression: setup.compresses ? 'zstd' : 'none' },
      encrypts: setup.encrypts,
    };
  }

  /** `standby.from` or `bootstrap.from` of another site. */
  abstract get asSource(): Source;
  /** @throws if it has no credentials yet */
  abstract get root(): ClientOptions;
  /** The flags of a restore of the whole cluster, and its confirmation. */
  abstract get restoreFlags(): { readonly whole: readonly string[]; readonly yes: string };
  /** The directory with the objects at its destination. */
  abstract get objectsDirectory(): string;
  /** A copy, as an intruder would keep it. */
  abstract credentialOf(client: string): Promise<Credential['login']>;
  /** Before the first start, so that declared clients get the same passwords. */
  abstract copySeed(from: this): Promise<void>;
  /** Resolves when it is ready, or needs its operator. */
  abstract start(): Promise<Result>;
  /** After this, `start` runs the release that `runsLastRelease` selects. */
  abstract reinstall(): Promise<void>;
  /** Returns the status unless that says that the settings are applied. */
  abstract unapplied(): Promise<string | undefined>;
  abstract commandLine(args: readonly string[]): string;
  /** For commands that change nothing, which the transcript leaves out. */
  abstract ask(args: readonly string[]): Promise<Result>;
  abstract [Symbol.asyncDispose](): Promise<void>;
  protected abstract deploy(): void;

  /** The value of a key in a backup. Absent if the driver's commands cannot read that. */
  readBackup?(name: string, key: string): Promise<string>;

  /** Replaces top-level keys, and does not wait for the result. */
  write(changes: Partial<Settings>): void {
    // The two sources of data exclude each other.
    const replaced = changes.standby?.from && { bootstrap: undefined };
    this.settings = { ...this.settings, ...replaced, ...changes };
    this.earlierSettings.push(this.settings);
    this.deploy();
  }

  async attempt(...args: string[]): Promise<Result> {
    this.log(this.commandLine(args));
    const result = await this.ask(args);
    if (!result.isOk) this.log(result.output.trim().replace(/^/gm, '#   '));
    return result;
  }

  async run(...args: string[]): Promise<string> {
    const { isOk, output } = await this.attempt(...args);
    must(isOk, 'advice', `${this.commandLine(args)} has failed:\n${output}`);
    return output;
  }

  async status(): Promise<string> {
    return (await this.ask(['status'])).output;
  }
}
