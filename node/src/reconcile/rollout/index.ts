// Rolling updates, without the rest of the reconciler. Members load this for a rollback to 0.9.0.
export { queryPodOverHttp } from '../volumes/observe.ts';
export { RolloutTask } from './task.ts';
