// How `kubectl binnacle` passes secret arguments to a pod. `binnacle hidden-arguments ID` stores a
// list of them from standard input. With a command after the ID, it runs that command with each
// placeholder replaced.
export const HIDDEN_ARGUMENTS = 'hidden-arguments';
export const HIDDEN = '(hidden)';
