// A budget that no client can use up. Anyone can take its first seven eighths. The next sixteenth
// is for connections that hold almost nothing, because many clients can share an address. The last
// is for clients that hold almost nothing, because one client can open many connections.
import { withoutPort, type CallContext } from './call.ts';

const OPEN_PART = 7 / 8;
const NEW_CONNECTIONS_PART = 15 / 16;
/** Holding less than this counts as almost nothing. */
const LITTLE_PART = 1 / 1024;

/** The client and the connection are compared by identity. */
export interface Holder {
  readonly client: unknown;
  readonly connection: unknown;
}

/** A client is a combination of user, certificate and address. Without a call, it is the member. */
export function holderOf(call?: Partial<Pick<CallContext, 'client' | 'remoteAddress'>>): Holder {
  const connection = call?.remoteAddress ?? '';
  return { client: call?.client ?? withoutPort(connection), connection };
}

export class SharedBudget {
  private readonly limit: number;
  used = 0;
  private readonly byClient = new Map<unknown, number>();
  private readonly byConnection = new Map<unknown, number>();

  constructor(limit: number) {
    this.limit = limit;
  }

  admits({ client, connection }: Holder, amount: number): boolean {
    const part = (this.used + amount) / this.limit;
    if (part <= OPEN_PART) return true;
    const isLittle = (held = 0): boolean => held < this.limit * LITTLE_PART;
    if (part > 1 || !isLittle(this.byConnection.get(connection))) return false;
    return part <= NEW_CONNECTIONS_PART || isLittle(this.byClient.get(client));
  }

  /** A negative amount returns what was taken. */
  add({ client, connection }: Holder, amount: number): void {
    this.used += amount;
    addTo(this.byClient, client, amount);
    addTo(this.byConnection, connection, amount);
  }

  /** Holds one unit while `work` runs. Returns undefined, without running it, if none is left. */
  tryRun<T>(holder: Holder, work: () => Promise<T>): Promise<T> | undefined {
    if (!this.admits(holder, 1)) return undefined;
    const running = work();
    this.add(holder, 1);
    return running.finally(() => this.add(holder, -1));
  }
}

function addTo(amounts: Map<unknown, number>, key: unknown, amount: number): void {
  const sum = (amounts.get(key) ?? 0) + amount;
  if (sum === 0) amounts.delete(key);
  else amounts.set(key, sum);
}
