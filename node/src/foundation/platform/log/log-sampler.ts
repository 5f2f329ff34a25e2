// Keeps a repeated message from filling the disk. Like zap's sampling in etcd, it logs the first
// 100 per second and then every 100th.

const WINDOW_MS = 1000;
const FIRST = 100;
const THEREAFTER = 100;
/** Bounds the number of tracked messages. Messages are literals, so this is rarely reached. */
const MAX_MESSAGES = 4096;

export class LogSampler {
  private readonly counts = new Map<string, number>();
  private windowEndMs = 0;

  admits(level: string, message: string, nowMs: number): boolean {
    if (nowMs >= this.windowEndMs || this.counts.size >= MAX_MESSAGES) {
      this.counts.clear();
      this.windowEndMs = nowMs + WINDOW_MS;
    }
    const key = `${level} ${message}`;
    const count = (this.counts.get(key) ?? 0) + 1;
    this.counts.set(key, count);
    return count <= FIRST || (count - FIRST) % THEREAFTER === 0;
  }
}
