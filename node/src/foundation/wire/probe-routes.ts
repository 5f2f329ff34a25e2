// The routes of a pod's probe port. docs/reference/routes.md is generated from this table.
import type { Route } from './route.ts';

/** Any method is accepted, because load balancers also probe with HEAD. */
const probe = (path: string, purpose: string): Route => ({
  path,
  methods: ['GET'],
  passesAnyMethod: true,
  maxResponseBytes: 16 * 1024 * 1024,
  purpose,
});

export const PROBE_ROUTES = {
  live: probe('/probe/live', 'Returns `ok` while the process responds'),
  startup: probe(
    '/probe/startup',
    'Returns `ok`, or status 500 and what the member is waiting for',
  ),
  ready: probe(
    '/probe/ready',
    'Returns `ok` if the member is a voter and serves clients, or status 500 and the reason',
  ),
  discovery: probe(
    '/probe/discovery',
    'Reports to other starting pods whether the volume has data, until the pod has decided how to start',
  ),
  member: probe(
    '/probe/member',
    "Reports the member's health and volume to the job that replaces volumes",
  ),
  survey: probe(
    '/probe/survey',
    'Describes the data of a pod that is waiting to start, for `binnacle recover`',
  ),
  tls: probe(
    '/probe/tls',
    "Returns a running member's TLS policy and certificates. Only the client port names clients, and only to an administrator",
  ),
  metrics: probe('/metrics', "Returns a running member's [metrics](metrics.md)"),
};
