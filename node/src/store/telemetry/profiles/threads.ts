// In-process V8 inspector sessions for all JavaScript threads. No inspector port is opened.
import { Session } from 'node:inspector/promises';

export interface InspectedThread {
  readonly name: string;
  /**
   * Sends an inspector protocol command and resolves with its result, or with undefined if the
   * thread has exited.
   * @throws Error from V8
   */
  post(method: string, parameters?: object): Promise<unknown>;
}

/**
 * Resolves with a function that lists the running threads.
 * @param onThread called for each thread, including those that start later
 */
export async function inspectThreads(onThread: (thread: InspectedThread) => Promise<unknown>) {
  const session = new Session();
  const main: InspectedThread = { name: 'main', post: (name, args) => session.post(name, args) };
  /** Keyed by inspector session ID. */
  const workers = new Map<string, WorkerThread>();
  session.connect();
  session.on('NodeWorker.attachedToWorker', ({ params: { sessionId, workerInfo } }) => {
    const thread = new WorkerThread(workerInfo.title, (message) =>
      session.post('NodeWorker.sendMessageToWorker', { sessionId, message }),
    );
    workers.set(sessionId, thread);
    // A profiling failure must not affect the worker.
    onThread(thread).catch(() => {});
  });
  session.on('NodeWorker.receivedMessageFromWorker', ({ params }) =>
    workers.get(params.sessionId)?.receive(params.message),
  );
  session.on('NodeWorker.detachedFromWorker', ({ params }) => {
    workers.get(params.sessionId)?.end();
    workers.delete(params.sessionId);
  });
  await onThread(main);
  await session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
  return (): InspectedThread[] => [main, ...workers.values()];
}

/** An inspector protocol response. */
interface InspectorResponse {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly message: string };
}

class WorkerThread implements InspectedThread {
  readonly name: string;
  private readonly send: (message: string) => Promise<void>;
  private readonly pending = new Map<number, (response: InspectorResponse | undefined) => void>();
  private lastId = 0;

  constructor(title: string, send: (message: string) => Promise<void>) {
    this.name = title.replace(/^\[worker \d+\] /, '');
    this.send = send;
  }

  async post(method: string, parameters: object = {}): Promise<unknown> {
    const id = ++this.lastId;
    const response = await new Promise<InspectorResponse | undefined>((resolve) => {
      this.pending.set(id, resolve);
      // Sending fails if the thread has just exited.
      this.send(JSON.stringify({ id, method, params: parameters })).catch(() => this.end());
    });
    if (response?.error !== undefined) throw new Error(`${method}: ${response.error.message}`);
    return response?.result;
  }

  receive(message: string): void {
    const response = JSON.parse(message) as InspectorResponse; // no events are subscribed to
    this.pending.get(response.id)?.(response);
    this.pending.delete(response.id);
  }

  end(): void {
    for (const resolve of this.pending.values()) resolve(undefined);
    this.pending.clear();
  }
}
