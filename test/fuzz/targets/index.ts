// Targets are loaded on demand, so that a run instruments only what it needs.
import type { Target } from '../engine/target.ts';

export const TARGETS: Readonly<Record<string, () => Promise<{ readonly target: Target }>>> = {
  protobuf: () => import('./protobuf.ts'),
  hpack: () => import('./hpack.ts'),
  grpc: () => import('./grpc.ts'),
  http2: () => import('./http2.ts'),
  wal: () => import('./wal.ts'),
  bbolt: () => import('./bbolt.ts'),
  checkpoint: () => import('./checkpoint.ts'),
  snapshot: () => import('./snapshot.ts'),
  'peer-stream': () => import('./peer-stream.ts'),
  'peer-http': () => import('./peer-http.ts'),
  'data-check': () => import('./data-check.ts'),
  'client-http': () => import('./client-http.ts'),
  json: () => import('./json.ts'),
  'server-config': () => import('./server-config.ts'),
  'cluster-yaml': () => import('./cluster-yaml.ts'),
  'import-file': () => import('./import-file.ts'),
};
