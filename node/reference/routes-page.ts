// Generates docs/reference/routes.md from the declarations of the routes.
import { PEER_ROUTES, RAFT_ROUTES } from '../src/foundation/wire/peer-routes.ts';
import { PROBE_ROUTES } from '../src/foundation/wire/probe-routes.ts';
import type { Route } from '../src/foundation/wire/route.ts';

export const ROUTES_PAGE = new URL('../../docs/reference/routes.md', import.meta.url);

const yesOrNo = (flag = false): string => (flag ? 'Yes' : 'No');

const COLUMNS = {
  Method: ({ methods }) => methods.join(', '),
  Path: ({ path, suffix = '' }) => `\`${path}${suffix}\``,
  Purpose: ({ purpose }) => purpose,
  'In etcd': ({ isInEtcd }) => yesOrNo(isInEtcd),
  Routed: ({ isRouted }) => yesOrNo(isRouted),
  'Audit verb': ({ auditVerb }) => (auditVerb === undefined ? '' : `\`${auditVerb}\``),
} satisfies Record<string, (route: Route) => string>;

function table(routes: Record<string, Route>, ...more: (keyof typeof COLUMNS)[]): string {
  const names = ['Method', 'Path', 'Purpose', ...more] as const;
  const rows = Object.values(routes).map((route) => names.map((name) => COLUMNS[name](route)));
  return [names, names.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');
}

export const routesPage = (): string => `# Peer and probe routes

<!-- Generated from node/src/foundation/wire/peer-routes.ts and probe-routes.ts by \`npm run generate\`. -->

Members, jobs and commands call these routes. You may need them to read a log or an audit record, or to configure a proxy.

## Peer port

Anyone who can connect to the peer port is [treated as a member](../tasks/security.md#ports). With mutual TLS, every route requires a peer
certificate. [Peer protocol](../design/peer-protocol.md) describes the headers and formats. Member IDs are hexadecimal, except where noted.

### Raft

${table(RAFT_ROUTES, 'In etcd')}

### Other requests

A routed request is [sent through other members](../design/peer-protocol.md#requests-and-snapshots) when the peer cannot be dialed. A member responds with 404
to the routes of a feature that is disabled, as etcd does to the routes that it lacks.

${table(PEER_ROUTES, 'In etcd', 'Routed', 'Audit verb')}

## Probe port

On Kubernetes, a member's pod serves these routes over plain HTTP on port 2381, without authentication. A running member also serves its
[health checks](../tasks/monitoring.md) there.

${table(PROBE_ROUTES)}
`;
