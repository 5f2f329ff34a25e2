// Watches cluster.yaml while the cluster runs. An invalid edit is reported and the running
// configuration is kept.
import { messageOf } from '../../foundation/base/index.ts';
import {
  ConfigFileError,
  lineOfKey,
  parseClusterConfig,
} from '../../operations/cluster-config/file.ts';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { localBackupProblems } from './backup-location.ts';
import { readConfigIfThere } from './files.ts';
import type { Notices } from './notices.ts';
import { fixedChanges, type ClusterState } from './state.ts';
import { ConfigError, buildConfig, collectFlags } from '../../store/server-flags/index.ts';
import { configNotes } from './config-status.ts';
import { memberFlags } from './member-flags.ts';
import type { Paths } from './paths.ts';

/** The file name used in messages. */
export const CONFIG_NAME = 'cluster.yaml';

/** @throws ConfigFileError when the text does not describe a cluster that can run on one machine */
export function parseLocalConfig(text: string): ClusterConfig {
  const config = parseClusterConfig(text, CONFIG_NAME);
  const problems = localBackupProblems(config).map((problem) => `${CONFIG_NAME}: ${problem}`);
  if (problems.length > 0) throw new ConfigFileError(problems);
  return config;
}

/** The ways in which a valid file conflicts with the existing cluster, one per line. */
export function conflictsWithState(
  text: string,
  state: ClusterState,
  config: ClusterConfig,
): string[] {
  const count = state.members.length;
  // The file was probably truncated, and applying the default could remove members.
  const isCut = lineOfKey(text, ['members']) === 0 && config.members !== count;
  const missing = `${CONFIG_NAME}: members: is missing, but the cluster has ${count}. Set members: ${count} or another number.`;
  const fixed = fixedChanges(state, config).map(({ path, was, is }) => {
    const line = lineOfKey(text, path);
    const where = line === 0 ? CONFIG_NAME : `${CONFIG_NAME}:${line}`;
    return (
      `${where}: ${path.join('.')}: is ${is}, but the cluster in .binnacle was created with ${was}, which cannot be changed. ` +
      `Set it back to ${was}, or stop the cluster and rename .binnacle to start an empty one.`
    );
  });
  return isCut ? [missing, ...fixed] : fixed;
}

/** @throws ConfigFileError if a member would reject its command line */
export function checkFlags(
  paths: Paths,
  text: string,
  state: ClusterState,
  config: ClusterConfig,
): void {
  if (config.extraFlags.length === 0) return;
  try {
    for (const member of state.members.filter(({ phase }) => phase === 'member'))
      buildConfig(
        collectFlags({ argv: memberFlags(paths, config, state, member), environment: {} }),
      );
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const line = lineOfKey(text, ['extraFlags']);
    throw new ConfigFileError([`${CONFIG_NAME}:${line}: extraFlags: ${error.message}`]);
  }
}

export class ConfigWatch {
  /** The last valid configuration. */
  config: ClusterConfig;
  /** The file's settings that have no effect. */
  notes: string[] = [];
  /** The last content that was processed, valid or not. */
  settled: string;
  /** Why that content is not in use, or ''. */
  rejection = '';
  private readonly paths: Paths;
  private readonly notices: Notices;
  /** The content at the last poll, or undefined if the file was missing. */
  private seen: string | undefined;
  /** The error from the last poll, or ''. */
  private problem = '';

  constructor(paths: Paths, text: string, config: ClusterConfig, notices: Notices) {
    this.paths = paths;
    this.notices = notices;
    this.config = config;
    this.settled = this.seen = text;
    this.accept(config);
  }

  /** Returns the new configuration once, after a change has been stable for two polls. */
  poll(state: ClusterState): ClusterConfig | undefined {
    const before = this.settled;
    try {
      const text = readConfigIfThere(this.paths.configFile);
      const isStable = text === this.seen;
      this.seen = text;
      this.problem = '';
      if (text === undefined || !isStable || text === this.settled) return undefined;
      this.settled = text;
      const config = parseLocalConfig(text);
      const problems = conflictsWithState(text, state, config);
      if (problems.length > 0) throw new Error(problems.join('\n'));
      checkFlags(this.paths, text, state, config);
      this.accept(config);
      return config;
    } catch (error) {
      const reason = messageOf(error);
      if (this.settled !== before) this.rejection = reason;
      // An unreadable file fails on every poll, so report each error once.
      if (reason === this.problem) return undefined;
      this.problem = reason;
      this.notices.error(`${reason}\nThe cluster keeps running with its previous configuration.`);
      return undefined;
    }
  }

  private accept(config: ClusterConfig): void {
    this.notes = configNotes(this.paths, this.settled, config, this.config);
    for (const note of this.notes) this.notices.info(`${CONFIG_NAME}: ${note}`);
    this.config = config;
    this.rejection = '';
  }
}
