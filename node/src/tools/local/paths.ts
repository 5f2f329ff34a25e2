// Paths of a local cluster, relative to the directory in which it was started.
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Relative to this file, or to its bundle in dist/server. */
const BIN = import.meta.url.endsWith('.ts') ? '../../../bin' : '../../node/bin';
/** The executable for members and the supervisor. */
export const SERVER = fileURLToPath(new URL(`${BIN}/binnacle`, import.meta.url));

export class Paths {
  readonly configFile: string;
  /** Contains everything except cluster.yaml. */
  readonly root: string;
  readonly lockFile: string;
  /** The cluster state, written before each change. */
  readonly stateFile: string;
  readonly installationFile: string;
  /** How far the cluster has come, and its users. */
  readonly progressFile: string;
  /** The running processes. Removed once all have stopped. */
  readonly runFile: string;
  /** Generated from cluster.yaml. */
  readonly auditPolicy: string;
  readonly pki: string;
  /** One directory for each declared client. */
  readonly clients: string;
  readonly clientState: string;
  /** What generated passwords are derived from. */
  readonly clientSeed: string;
  /** The user name and password of the cluster's own tools, without TLS. */
  readonly login: string;
  readonly members: string;
  readonly logs: string;
  /** Data directories of removed members. */
  readonly removed: string;

  constructor(directory: string) {
    this.configFile = join(directory, 'cluster.yaml');
    this.root = join(directory, '.binnacle');
    this.lockFile = join(this.root, 'lock');
    this.stateFile = join(this.root, 'state.json');
    this.installationFile = join(this.root, 'installation');
    this.progressFile = join(this.root, 'progress.json');
    this.runFile = join(this.root, 'run.json');
    this.auditPolicy = join(this.root, 'audit-policy.yaml');
    this.pki = join(this.root, 'pki');
    this.clients = join(this.root, 'clients');
    this.clientState = join(this.root, 'clients.json');
    this.clientSeed = join(this.root, 'clients.seed');
    this.login = join(this.root, 'login');
    this.members = join(this.root, 'members');
    this.logs = join(this.root, 'logs');
    this.removed = join(this.root, 'removed');
  }

  /** A path in cluster.yaml. An existing directory named `~` can hold backups, so it stays in use. */
  resolve(typed: string): string {
    const literal = resolve(dirname(this.configFile), typed);
    const home = /^(~|\$HOME|\$\{HOME\})(\/|$)/.exec(typed)?.[0];
    return !home || existsSync(literal)
      ? literal
      : resolve(homedir(), `./${typed.slice(home.length)}`);
  }

  clientDir(client: string): string {
    return join(this.clients, client);
  }

  dataDir(member: string): string {
    return join(this.members, member);
  }

  /** `name` is a member name or `supervisor`. */
  logFile(name: string): string {
    return join(this.logs, `${name}.log`);
  }

  get rotationFile(): string {
    return join(this.pki, 'rotation.json');
  }

  get caFile(): string {
    return join(this.pki, 'ca.crt');
  }

  get caKeyFile(): string {
    return join(this.pki, 'ca.key');
  }

  /** `name` is a member name or `client`. */
  certFile(name: string): string {
    return join(this.pki, `${name}.crt`);
  }

  keyFile(name: string): string {
    return join(this.pki, `${name}.key`);
  }
}
