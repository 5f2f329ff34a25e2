// Tracks the flags that each member runs with. Validation cannot foresee every failure, such as a
// log file that cannot be opened, so the last flags that worked are kept as a fallback.
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { settingFlags } from './member-flags.ts';
import type { MemberView } from './observer.ts';
import type { Paths } from './paths.ts';

export class MemberSettings {
  /** What members start with. */
  wanted: ClusterConfig;
  private working: ClusterConfig;
  private readonly paths: Paths;
  private readonly started = new Map<string, { readonly flags: string; hasResponded: boolean }>();

  constructor(paths: Paths, config: ClusterConfig) {
    this.paths = paths;
    this.wanted = this.working = config;
  }

  noteStart(name: string): void {
    this.started.set(name, { flags: this.flagsOf(this.wanted, name), hasResponded: false });
  }

  /** A response counts for the process that was running when the poll began. */
  async observe(poll: () => Promise<MemberView[]>): Promise<MemberView[]> {
    const polled = new Map(this.started);
    const views = await poll();
    for (const { name, status } of views) {
      const start = polled.get(name);
      if (start !== undefined && status !== undefined) start.hasResponded = true;
    }
    if (views.every(({ name }) => this.isConfirmed(name))) this.working = this.wanted;
    return views;
  }

  isOutdated(name: string, config = this.wanted): boolean {
    return this.started.get(name)?.flags !== this.flagsOf(config, name);
  }

  isConfirmed(name: string): boolean {
    return !this.isOutdated(name) && this.started.get(name)?.hasResponded === true;
  }

  /** Call when a member has exited. Returns true if it never responded with the new flags. */
  fallBack(name: string): boolean {
    const isNew = !this.isOutdated(name) && this.isOutdated(name, this.working);
    if (!isNew || this.isConfirmed(name)) return false;
    this.wanted = this.working;
    return true;
  }

  private flagsOf(config: ClusterConfig, name: string): string {
    return JSON.stringify(settingFlags(this.paths, config, name));
  }
}
