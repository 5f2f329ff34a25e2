// Peer and probe routes are declared once, and docs/reference/routes.md is generated from that.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ROUTES_PAGE, routesPage } from '../../node/reference/routes-page.ts';
import { PEER_ROUTES, RAFT_ROUTES } from '../../node/src/foundation/wire/peer-routes.ts';
import { PROBE_ROUTES } from '../../node/src/foundation/wire/probe-routes.ts';
import { isTest, sources, textOf } from './tree.ts';

const pathsOf = (...tables: Record<string, { readonly path: string }>[]): string[] =>
  tables.flatMap((table) => Object.values(table).map(({ path }) => path));

test('the routes reference is current: npm run generate', () => {
  expect(readFileSync(ROUTES_PAGE, 'utf8')).toBe(routesPage());
});

test('no route hides another, because the first match serves a request', () => {
  const paths = pathsOf(RAFT_ROUTES, PEER_ROUTES);
  const isHidden = (path: string, at: number): boolean =>
    paths.some((one, i) => i !== at && (one.endsWith('/') ? path.startsWith(one) : path === one));
  expect(paths.filter(isHidden)).toEqual([]);
});

test('no other source file spells the path of a route', () => {
  // The client port and the Kubernetes API have paths with these names too.
  const shared = ['/metrics', '/version'];
  const paths = pathsOf(RAFT_ROUTES, PEER_ROUTES, PROBE_ROUTES).filter(
    (path) => !shared.includes(path),
  );
  const found = sources
    .filter((file) => /^node\/src\/(?!foundation\/wire\/)/.test(file))
    .filter((file) => !isTest(file) && !file.includes('/testing/'))
    .flatMap((file) =>
      paths.filter((path) => textOf(file).includes(`'${path}'`)).map((path) => `${file}: ${path}`),
    );
  expect(found).toEqual([]);
});
