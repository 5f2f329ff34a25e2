// Watches cluster.yaml while the cluster runs. An invalid edit is reported and the running
// configuration is kept.
import { messageOf } from '../base/index.ts';
import type { ClusterConfig } from '../cluster-config/index.ts';
import { ConfigFileError, lineOfKey, parseClusterConfig } from '../cluster-config/file.ts';
import { localBackupProblems } from './backup-location.ts';
import { readConfigIfThere } from './files.ts';
import type { Notices } from './notices.ts';
import { fixedChanges, type ClusterState } from './state.ts';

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

export class ConfigWatch {
  private readonly path: string;
  private readonly notices: Notices;
  /** The last content that was processed, valid or not. */
  private settled: string;
  /** The content at the last poll, or undefined if the file was missing. */
  private seen: string | undefined;
  /** The error from the last poll, or ''. */
  private problem = '';

  constructor(path: string, text: string, notices: Notices) {
    this.path = path;
    this.notices = notices;
    this.settled = text;
    this.seen = text;
  }

  /** Returns the new configuration once, after a change has been stable for two polls. */
  poll(state: ClusterState): ClusterConfig | undefined {
    try {
      const text = readConfigIfThere(this.path);
      const isStable = text === this.seen;
      this.seen = text;
      this.problem = '';
      if (text === undefined || !isStable || text === this.settled) return undefined;
      this.settled = text;
      const config = parseLocalConfig(text);
      const problems = conflictsWithState(text, state, config);
      if (problems.length > 0) throw new Error(problems.join('\n'));
      return config;
    } catch (error) {
      const reason = messageOf(error);
      // An unreadable file fails on every poll, so report each error once.
      if (reason === this.problem) return undefined;
      this.problem = reason;
      this.notices.error(`${reason}\nThe cluster keeps running with its previous configuration.`);
      return undefined;
    }
  }
}
