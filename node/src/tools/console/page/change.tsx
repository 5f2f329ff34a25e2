// How every page writes: a preview, a confirmation, and the number of keys that were changed.
import { useMutation, useQuery } from '@tanstack/preact-query';
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { ChangeReport, JobResult, Problem } from '../messages.ts';
import { call, problemOf } from './calls.ts';
import { announce, closeDialog, Dialog, Names } from './dialog.tsx';
import { ProblemBox } from './freshness.tsx';
import { queryClient, read } from './queries.ts';
import { counted } from './text.ts';

const PROGRESS_MS = 300;

export interface JobRequest {
  readonly parameters?: object;
  readonly body?: BodyInit;
}

const FILE_CHANGED: Problem = {
  kind: 'changed',
  message: 'The file has changed since it was chosen.',
  advice: 'Choose it again.',
};

/** A browser reports such a file as it does a lost connection. */
const isUnreadable = async (body: BodyInit): Promise<boolean> =>
  body instanceof File &&
  (await body
    .slice(0, 1)
    .text()
    .then(
      () => false,
      () => true,
    ));

const CHANGE = { mutationKey: ['change'] };

/** Leaving the page would stop such a change halfway. */
export const isChanging = (): boolean => queryClient.isMutating(CHANGE) > 0;

/**
 * The page's side of jobs.ts.
 * @param onEnd set for a change, but not for a preview
 */
function useJob<Report>(name: string, onEnd?: (result: JobResult<Report>) => unknown) {
  const [job] = useState(() => crypto.randomUUID());
  const polling = read<Partial<JobResult<Report>>>('progress', { job }, PROGRESS_MS);
  const mutationFn = async ({ parameters, body = '' }: JobRequest): Promise<JobResult<Report>> => {
    const result = await call<JobResult<Report>>(name, { ...parameters, job }, { body }).catch(
      async (error: unknown) => ({
        report: queryClient.getQueryData<JobResult<Report>>(polling.queryKey)?.report,
        isStopped: false,
        failure: (await isUnreadable(body)) ? FILE_CHANGED : problemOf(error),
      }),
    );
    onEnd?.(result);
    return result;
  };
  const {
    mutate,
    isPending,
    data: result,
  } = useMutation({ mutationFn, ...(onEnd && CHANGE) }, queryClient);
  const progress = useQuery({ ...polling, enabled: isPending }, queryClient);
  return {
    start: mutate,
    stop: () => void call('stop', { job }, { body: '' }).catch(() => undefined),
    isRunning: isPending,
    report: (result ?? progress.data)?.report,
    result,
  };
}

/** Runs once, so that the change applies to what the dialog shows. */
export function usePreview<Report>(name: string, request: JobRequest) {
  const { start, stop, report, result } = useJob<Report>(name);
  useEffect(() => {
    start(request);
    return stop;
  }, []);
  const failure = result?.failure;
  return { report, isReady: result !== undefined && failure === undefined, failure };
}

function outcomeText(verb: string, { report, failure, isStopped }: JobResult<ChangeReport>) {
  const { changed = 0, conflicts = 0, expired = 0 } = report ?? {};
  // The last request may have been applied without a response.
  const isUncertain = failure?.kind === 'quorum';
  const count = `${counted(changed, 'key was', 'keys were')} ${verb}`;
  const sentences = [
    isStopped && 'Stopped.',
    isUncertain ? `${count} for certain, and possibly more.` : `${count}.`,
    conflicts > 0 &&
      `${counted(conflicts, 'key')} not ${verb}: changed by another client in the meantime.`,
    expired > 0 && `${counted(expired, 'key')} not ${verb}: the lease no longer exists.`,
  ];
  return sentences.filter(Boolean).join(' ');
}

/** @param onDone called only if everything was changed */
export function useChange(name: string, verb: string, onDone: () => void) {
  const job = useJob<ChangeReport>(name, (result) => {
    const { report, failure, isStopped } = result;
    announce(outcomeText(verb, result));
    void queryClient.invalidateQueries();
    if (!failure && !isStopped && !report?.conflicts && !report?.expired) onDone();
  });
  return { ...job, outcome: job.result && outcomeText(verb, job.result) };
}

interface ChangeDialogProps {
  readonly title: string;
  readonly children: ComponentChildren;
  /** The name of the call, the label of its button, and what it does to a key. */
  readonly name: string;
  readonly action: string;
  readonly verb: string;
  readonly isDangerous?: boolean;
  readonly preview: Omit<ReturnType<typeof usePreview>, 'report'>;
  /** Undefined while there is nothing to do. */
  readonly request: JobRequest | undefined;
  readonly onDone?: () => void;
}

export function ChangeDialog(props: ChangeDialogProps) {
  const { title, children, name, action, verb, isDangerous, preview, request, onDone } = props;
  const { start, stop, isRunning, report, result, outcome } = useChange(name, verb, () => {
    closeDialog();
    onDone?.();
  });
  const failure = result?.failure ?? preview.failure;
  if (result !== undefined || failure !== undefined)
    return (
      <Dialog title={title}>
        <p role="status">{outcome ?? `No key was ${verb}.`}</p>
        {report && <Conflicts {...report} />}
        {failure && <ProblemBox problem={failure} />}
      </Dialog>
    );
  const button = (
    <button
      class={isDangerous ? 'danger' : 'primary'}
      disabled={isRunning || !preview.isReady || !request}
      onClick={() => start(request!)}
    >
      {action}
    </button>
  );
  return (
    <Dialog
      title={title}
      buttons={button}
      cancel={isRunning ? 'Stop' : 'Cancel'}
      onCancel={isRunning ? stop : undefined}
    >
      {children}
      {!preview.isReady && <p class="busy">Checking …</p>}
      {isRunning && <p class="busy">{`${counted(report?.changed ?? 0, 'key')} ${verb} …`}</p>}
    </Dialog>
  );
}

function Conflicts({ conflicts = 0, conflicting = [] }: ChangeReport) {
  const remarks = conflicting.map(() => 'changed by another client');
  return <Names keys={conflicting} count={conflicts} remarks={remarks} />;
}
