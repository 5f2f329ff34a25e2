// What both directions of a takeover work with.
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf, shellWord } from '../../foundation/base/index.ts';
import { Problem } from '../terminal/problem.ts';
import type { Kubectl, Screen } from '../kubectl/index.ts';
import type { Finding } from './findings.ts';

const POLL_MS = 2_000;

export interface Takeover {
  /** The name of the StatefulSet, which Binnacle's cluster keeps. */
  readonly name: string;
  readonly kubectl: Kubectl;
  readonly screen: Screen;
  readonly isPlanOnly: boolean;
  readonly isConfirmed: boolean;
  /** Where the snapshot and the Helm values are written. */
  readonly directory: string;
  /** '' for the members' own certificate. */
  readonly clientSecret: string;
  /** '' for the certificate that the members have for their peers. */
  readonly peerSecret: string;
  /** The names of the findings that the user accepts. */
  readonly accepted: readonly string[];
  /** The chart of the user's upgrade, or '' for the one that this program has. */
  readonly chart: string;
  /** The user's files of values for that upgrade. */
  readonly valueFiles: readonly string[];
}

export const commandLine = (words: readonly string[]): string => words.map(shellWord).join(' ');

export const takeoverLine = ({ name, kubectl }: Takeover, ...flags: string[]): string =>
  commandLine(['kubectl', 'binnacle', 'takeover', name, ...kubectl.line(flags)]);

/** Helm names the flag for the context differently. */
export function helmWords({ kubectl }: Takeover, words: readonly string[]): string[] {
  const place = kubectl.line([]).map((word) => (word === '--context' ? '--kube-context' : word));
  return [...place, ...words];
}

export const helmLine = (takeover: Takeover, words: readonly string[]): string =>
  commandLine(['helm', ...helmWords(takeover, words)]);

/** @throws Problem that lists every finding that the user has not named */
export function assertAccepted(
  { accepted }: Takeover,
  heading: string,
  findings: readonly Finding[],
): void {
  const open = findings.filter(({ name }) => !accepted.includes(name));
  if (open.length === 0) return;
  const flags = [...new Set(open.map(({ name }) => name))].flatMap((name) => ['--accept', name]);
  const lines = open.map(({ name, text }) => `- ${name}: ${text}.`);
  const remedy = `Resolve each of these, or name those that you accept: ${commandLine(flags)}`;
  throw new Problem([heading, ...lines, remedy].join('\n'));
}

/** @throws Problem that lists every reason, unless there is none */
export function assertNoObstacles(heading: string, obstacles: readonly string[]): void {
  if (obstacles.length === 0) return;
  throw new Problem([heading, ...obstacles.map((text) => `- ${text}.`)].join('\n'));
}

/**
 * Polls without a deadline, because the user may take any time to run Helm. Each new reason is
 * printed once. Errors count as reasons, since pods and connections come and go meanwhile.
 * @param check resolves with what is still missing, or with undefined
 */
export async function waitUntil(
  screen: Screen,
  check: () => Promise<string | undefined>,
): Promise<void> {
  for (let last = ''; ; await sleep(POLL_MS)) {
    const reason = await check().catch(messageOf);
    if (reason === undefined) return;
    if (reason !== last) screen.line(`Waiting: ${reason}`);
    last = reason;
  }
}
