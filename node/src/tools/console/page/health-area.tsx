// The Health tab: findings and advice, followed by each member's status.
import { useMutation } from '@tanstack/preact-query';
import type { Comparison, Finding, Health, MemberHealth } from '../messages.ts';
import { call, problemOf } from './calls.ts';
import { Freshness, ProblemBox, useFreshness } from './freshness.tsx';
import { queryClient, read, useRead } from './queries.ts';
import { countText, counted, sizeText, spanText } from './text.ts';

const REFRESH_MS = 5_000;
const DAY_MS = 24 * 3600 * 1000;

export function HealthArea() {
  const query = useRead(read<Health>('health', {}, REFRESH_MS));
  const needsQuorum = query.data !== undefined && query.data.state.code !== 'standby';
  const { isOld } = useFreshness([query], needsQuorum);
  const comparison = useMutation({ mutationFn: () => call<Comparison>('comparison') }, queryClient);
  if (query.data === undefined) return <Freshness of={[query]} />;
  const { members, backup, secondaryBackup, archive, state } = query.data;
  const findings = [...(comparison.data?.findings ?? []), ...query.data.findings];
  const serious = findings.filter(({ severity }) => severity !== 'note').length;
  const isGood = state.isHealthy && serious === 0 && !isOld;
  const problems = `${counted(serious, 'problem needs', 'problems need')} attention.`;
  // What was healthy a while ago proves nothing now.
  const verdict = isGood
    ? `${state.title}. No problems found.`
    : serious > 0
      ? `${state.title}. ${problems}`
      : 'The current state is unknown.';
  return (
    <>
      <Freshness of={[query]} needsQuorum={needsQuorum} />
      <p class={isGood ? 'verdict good' : 'verdict'}>{verdict}</p>
      <ul class="findings">{findings.map(findingItem)}</ul>
      <h2>Members</h2>
      <div class="bar">
        <button
          title="Reads the whole store on each member."
          disabled={comparison.isPending}
          onClick={() => comparison.mutate()}
        >
          Compare member data
        </button>
        {comparison.isPending && <span class="busy">Comparing …</span>}
        {comparison.data &&
          `Compared ${agoText(comparison.submittedAt)} ago. ${comparison.data.summary}`}
      </div>
      {comparison.error && <ProblemBox problem={problemOf(comparison.error)} />}
      <div class="members">{members.map(memberCard)}</div>
      <h2>Backup</h2>
      <p>{backupText(backup)}</p>
      {secondaryBackup && <p>{backupText(secondaryBackup, 'secondary backup')}</p>}
      {archive && <p>The continuous archive is {archive}.</p>}
    </>
  );
}

const agoText = (sinceMs: number): string => spanText((Date.now() - sinceMs) / 1000);

/** Text between backticks is a command. */
const findingItem = ({ severity, what, advice }: Finding) => (
  <li class={severity}>
    <span class="severity">{severity}</span>
    <div>
      <strong>{what}</strong>
      <p>{advice.split('`').map((part, i) => (i % 2 === 1 ? <code>{part}</code> : part))}</p>
    </div>
  </li>
);

function backupText(backup: Health['backup'], kind = 'backup'): string {
  if (backup === undefined) return 'No backup job has reported a status.';
  const { lastVerifiedMs, lastError } = backup;
  const failure = lastError === undefined ? '' : ` The last attempt failed: ${lastError}`;
  if (lastVerifiedMs === undefined) return `No ${kind} has been verified yet.${failure}`;
  return `The last verified ${kind} is ${agoText(lastVerifiedMs)} old.${failure}`;
}

function memberCard(member: MemberHealth) {
  const { name, id, endpoint, role, error, certificate } = member;
  const days = certificate && Math.floor((certificate.notAfterMs - Date.now()) / DAY_MS);
  const facts = {
    Error: error,
    ...(member.version !== undefined && statusFacts(member)),
    Certificate: days === undefined ? undefined : days < 0 ? 'expired' : `expires in ${days} days`,
  };
  return (
    <article key={endpoint} class={role.replace(' ', '-')}>
      <h3>
        {name || id || endpoint}
        <span class="role">{role}</span>
      </h3>
      <p class="endpoint">{endpoint}</p>
      <dl>
        {Object.entries(facts).map(([term, value]) => value && [<dt>{term}</dt>, <dd>{value}</dd>])}
      </dl>
    </article>
  );
}

function statusFacts(member: MemberHealth) {
  const { revision = 0, behind = 0, leaderChanges, tookMs = 0, binnacleVersion, version } = member;
  const { dbBytes = 0, usedBytes = 0, quotaBytes = 0 } = member;
  const limits = { max: quotaBytes, low: 0.8 * quotaBytes, high: 0.8 * quotaBytes, optimum: 0 };
  return {
    Revision: countText(revision),
    Lag: behind === 0 ? 'none' : `${countText(behind)} entries`,
    Database: [
      `${sizeText(dbBytes)}, ${sizeText(usedBytes)} in use`,
      quotaBytes > 0 && `, quota ${sizeText(quotaBytes)}`,
      quotaBytes > 0 && <meter {...limits} value={dbBytes} aria-label="Quota usage" />,
    ],
    'Leader changes': leaderChanges !== undefined && `${countText(leaderChanges)} since start`,
    Latency: `${tookMs.toFixed(1)} ms`,
    Version: binnacleVersion
      ? `Binnacle ${binnacleVersion} (etcd API ${version})`
      : `etcd ${version}`,
  };
}
