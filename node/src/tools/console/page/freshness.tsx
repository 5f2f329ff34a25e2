// Shows the age of data, and why it is old.
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Problem, Read } from '../messages.ts';
import { CallError, problemOf } from './calls.ts';
import { useQuorum, type Timing } from './queries.ts';
import { spanText } from './text.ts';

/** How much later than planned a read may finish before its predecessor counts as old. */
const GRACE_MS = 5_000;
const NO_QUORUM: Problem = {
  kind: 'quorum',
  message: 'There is no quorum. A single member can respond, but its data may be stale.',
};

export interface Query {
  readonly data: (Timing & Partial<Read>) | undefined;
  readonly dataUpdatedAt: number;
  readonly failureReason: unknown;
}

function useNowMs(): number {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick(Date.now()), 1_000);
    return () => clearInterval(timer);
  }, []);
  return Date.now();
}

/** A scan that has recovered delivers data before it ends. */
const failureOf = ({ failureReason, dataUpdatedAt }: Query): unknown =>
  failureReason instanceof CallError && failureReason.atMs < dataUpdatedAt ? null : failureReason;

/** @param needsQuorum false for data that is current without one */
export function useFreshness(queries: readonly Query[], needsQuorum = true) {
  const nowMs = useNowMs();
  const quorum = useQuorum();
  const all = needsQuorum ? [...queries, quorum] : queries;
  const failure = all.map(failureOf).find((one) => one !== null);
  const known = needsQuorum && quorum.data?.isStale ? NO_QUORUM : undefined;
  const problem = failure === undefined ? known : problemOf(failure);
  const isLate = all.some(({ data }) => data && nowMs > data.askedMs + 2 * data.pauseMs + GRACE_MS);
  const isRetrying = problem !== undefined || isLate;
  const isStale = queries.some(({ data }) => data?.isStale);
  const asked = queries.flatMap(({ data }) => data?.askedMs ?? []);
  const age = asked.length > 0 && `read ${spanText((nowMs - Math.min(...asked)) / 1000)} ago`;
  return { problem, isRetrying, isStale, isOld: isRetrying || isStale, age };
}

/** While the data is old, style.css fades the elements after this one. */
export function Freshness({ of, needsQuorum }: { of: readonly Query[]; needsQuorum?: boolean }) {
  const { problem, isRetrying, isStale, isOld, age } = useFreshness(of, needsQuorum);
  return (
    <div class={isOld ? 'freshness old' : 'freshness'}>
      {problem && <ProblemBox problem={problem} />}
      <p class={isRetrying || !age ? 'age busy' : 'age'}>
        {age && `${isOld ? 'Old data,' : 'Data'} ${age}${isStale ? ' without a quorum' : ''}`}
        {isRetrying ? `${age ? '. ' : ''}Retrying …` : !age && 'Loading …'}
      </p>
    </div>
  );
}

export function ProblemBox(props: { problem: Problem; children?: ComponentChildren }) {
  const { kind, message, advice } = props.problem;
  return (
    <div class={`problem ${kind}`} role="alert">
      <strong>{message}</strong>
      {advice && <p>{advice}</p>}
      {props.children}
    </div>
  );
}
