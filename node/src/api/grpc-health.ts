// The grpc.health.v1 service (https://github.com/grpc/grpc/blob/master/doc/health-checking.md).
import { GrpcStatus, StatusError } from '../base/index.ts';
import { HealthService, ServingStatus } from '../wire/gen/health.ts';
import type { DefragmentationListener } from './maintenance.ts';
import { serverStream, unary, type Registration } from './registration.ts';

/** The serving status of the whole server, and its watchers. */
export class HealthStatus implements DefragmentationListener {
  private serving = true;
  private isHealthy = true;
  private readonly watchers = new Set<() => void>();
  private readonly stopsOnDefragmentation: boolean;

  /** @param stopsOnDefragmentation feature gate StopGRPCServiceOnDefrag */
  constructor(stopsOnDefragmentation: boolean) {
    this.stopsOnDefragmentation = stopsOnDefragmentation;
  }

  get status(): number {
    return this.serving && this.isHealthy ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  set(serving: boolean): void {
    this.change(serving, this.isHealthy);
  }

  /** Independent of `set`, so that the end of a defragmentation does not hide a fault. */
  setHealthy(isHealthy: boolean): void {
    this.change(this.serving, isHealthy);
  }

  started(): void {
    if (this.stopsOnDefragmentation) this.set(false);
  }

  finished(): void {
    this.set(true);
  }

  /** Returns a function that unsubscribes. */
  watch(changed: () => void): () => void {
    this.watchers.add(changed);
    return () => this.watchers.delete(changed);
  }

  private change(serving: boolean, isHealthy: boolean): void {
    const before = this.status;
    this.serving = serving;
    this.isHealthy = isHealthy;
    if (this.status !== before) for (const watcher of this.watchers) watcher();
  }
}

export function healthService(health: HealthStatus): Registration[] {
  return [
    unary(HealthService.check, ({ service }) => {
      if (service !== '') throw new StatusError(GrpcStatus.NotFound, 'unknown service');
      return { status: health.status };
    }),
    unary(HealthService.list, () => ({
      statuses: [{ key: '', value: { status: health.status } }],
    })),
    serverStream(HealthService.watch, async ({ service }, call, responses) => {
      const send = () =>
        responses.send({ status: service === '' ? health.status : ServingStatus.SERVICE_UNKNOWN });
      send();
      const stop = health.watch(send);
      await new Promise<void>((resolve) => call.onCancel(resolve));
      stop();
    }),
  ];
}
