// Kubernetes objects as kubectl prints them, in which the API server has set the usual fields.
import type { Condition, ObjectMeta, Pod, StatefulSet } from '../../operations/kubernetes/index.ts';

type Metadata = ObjectMeta & Required<Pick<ObjectMeta, 'name' | 'creationTimestamp'>>;
type Printed<T> = Required<T> & { readonly metadata: Metadata };

export type PrintedPod = Printed<Pod> & {
  readonly status: {
    readonly message?: string;
  };
};

export type PrintedSet = Printed<StatefulSet> & {
  readonly spec: {
    readonly replicas: number;
    readonly template: { readonly spec: { readonly containers: readonly { image: string }[] } };
  };
};

export type Job = Printed<{ readonly status: { readonly conditions?: readonly Condition[] } }>;

export interface JobState {
  readonly state: 'running' | 'done' | 'failed';
  /** Why the Job failed. */
  readonly message: string;
}

export function jobState({ status }: Job): JobState {
  const ended = (type: string) =>
    status.conditions?.find((each) => each.type === type && each.status === 'True');
  const failure = ended('Failed');
  if (failure !== undefined) return { state: 'failed', message: failure.message ?? '' };
  return { state: ended('Complete') === undefined ? 'running' : 'done', message: '' };
}
