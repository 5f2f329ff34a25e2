// How every page reads: it polls, retries for ever, and records when it asked. No request stays
// open, because all tabs share the browser's six connections.
import { QueryClient, useQuery, type UseQueryOptions } from '@tanstack/preact-query';
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { Read } from '../messages.ts';
import { call, lines, problemOf } from './calls.ts';

export const REFRESH_MS = 2_000;
/** A slow read is repeated less often, to limit the load on the cluster. */
const PAUSE_PER_DURATION = 5;
const MAX_PAUSE_MS = 15_000;
/** These can take minutes, so only one tab at a time runs each. */
const SLOW_CALLS = ['search', 'sizes', 'earlier', 'leases'];

export const queryClient = new QueryClient({
  defaultOptions: {
    queries: {
      // The console is on this machine, so it is reachable while the browser is offline.
      networkMode: 'always',
      retry: true,
      retryDelay: (_, error) => (problemOf(error).kind === 'rights' ? MAX_PAUSE_MS : REFRESH_MS),
    },
    mutations: { networkMode: 'always' },
  },
});

/** `isShown` is false for the areas in the background, which keep their state but do not poll. */
export const Area = createContext({ isShown: true, isWritable: false });

export interface Timing {
  readonly askedMs: number;
  /** Until the next read. Infinity if it is not repeated. */
  readonly pauseMs: number;
}

export type ReadOptions<Data> = UseQueryOptions<Data & Timing> & { readonly queryKey: unknown[] };

const inTurn = <T>(name: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> =>
  SLOW_CALLS.includes(name) ? navigator.locks.request(name, { signal }, work) : work();

/** @param intervalMs Infinity reads only once, and again after a change */
export function read<Data>(
  name: string,
  parameters: object = {},
  intervalMs = REFRESH_MS,
): ReadOptions<Data> {
  const ask = async (signal: AbortSignal): Promise<Data & Timing> => {
    const askedMs = Date.now();
    const data = await call<Data>(name, parameters, { signal });
    const slowMs = Math.min(PAUSE_PER_DURATION * (Date.now() - askedMs), MAX_PAUSE_MS);
    return { ...data, askedMs, pauseMs: Math.max(intervalMs, slowMs) };
  };
  return {
    queryKey: [name, parameters],
    queryFn: ({ signal }) => inTurn(name, signal, () => ask(signal)),
    staleTime: intervalMs,
    refetchInterval: ({ state }) => state.data?.pauseMs ?? false,
  };
}

/**
 * A read of all keys, whose result grows line by line. It is repeated only on request.
 * @param parameters receives the result so far, from which a stopped scan can continue
 */
export function scan<Line, Data>(
  queryKey: [name: string, ...identity: unknown[]],
  parameters: (earlier: Data | undefined) => object,
  add: (earlier: (Data & Timing) | undefined, line: Line & Timing) => Data & Timing,
): ReadOptions<Data> {
  const [name] = queryKey;
  const run = async (signal: AbortSignal): Promise<Data & Timing> => {
    const timing = { askedMs: Date.now(), pauseMs: Infinity };
    let data = queryClient.getQueryData<Data & Timing>(queryKey);
    for await (const line of lines<Line>(name, parameters(data), { signal }))
      queryClient.setQueryData<unknown>(queryKey, (data = add(data, { ...line, ...timing })));
    return data!; // a scan has at least one line
  };
  return {
    queryKey,
    queryFn: ({ signal }) => inTurn(name, signal, () => run(signal)),
    staleTime: 'static',
    structuralSharing: false,
  };
}

export function useRead<Data>(options: ReadOptions<Data>) {
  return useQuery({ ...options, subscribed: useContext(Area).isShown }, queryClient);
}

/** Shows an outage also on pages that do not repeat their own reads. */
export const useQuorum = () => useRead(read<Read>('quorum'));
