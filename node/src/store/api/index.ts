// The api module: the gRPC services, one per file.
export * from './access.ts';
export * from './interceptor.ts';
export * from './auth.ts';
export * from './cluster.ts';
export * from './grpc-health.ts';
export * from './http-endpoints.ts';
export * from './kv.ts';
export * from './maintenance.ts';
export * from './member-api.ts';
export * from './registration.ts';
export * from './election.ts';
export * from './lease.ts';
export * from './lock.ts';
export { recipe, waiterKey } from './lock-queue.ts';
export * from './watch.ts';
export { requiresLeader } from './watch-call-end.ts';
