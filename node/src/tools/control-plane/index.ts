// The backup pod and the recovery of a kubeadm control plane node.
export { runAgent } from './agent/agent.ts';
export { recoverNode } from './recovery.ts';
