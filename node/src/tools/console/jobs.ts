// Requests that report progress and can be stopped. A browser reads no response during an upload,
// and one that aborts a request cannot learn how far it came, so both take a second request.
import type { JobResult, Problem } from './messages.ts';

interface Running {
  report: unknown;
  isStopped: boolean;
}

export class Jobs {
  readonly #running = new Map<string, Running>();

  /**
   * Never rejects, so that the page also gets the last report of a job that fails.
   * @param reports has no write in flight while it waits for the next call
   */
  async run(
    id: string,
    reports: AsyncIterable<unknown>,
    explain: (error: unknown) => Promise<Problem>,
  ): Promise<JobResult<unknown>> {
    const job: Running = { report: undefined, isStopped: false };
    this.#running.set(id, job);
    try {
      for await (job.report of reports) if (job.isStopped) break;
      return job;
    } catch (error) {
      return { ...job, failure: await explain(error) };
    } finally {
      this.#running.delete(id);
    }
  }

  progress(id: string): Partial<JobResult<unknown>> {
    return this.#running.get(id) ?? {};
  }

  /** @returns false if the job has already ended */
  stop(id: string): boolean {
    const job = this.#running.get(id);
    if (job !== undefined) job.isStopped = true;
    return job !== undefined;
  }
}
