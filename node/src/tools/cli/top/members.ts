// Collects usage reports from all members over persistent connections.
import { messageOf } from '../../../foundation/base/index.ts';
import { statusOf } from '../../../foundation/client/errors.ts';
import { Client, GrpcStatus, isEtcdError } from '../../../foundation/client/index.ts';
import type { UsageResult } from '../../../foundation/client/index.ts';
import { titleOf } from '../../status/names.ts';
import type { Flags } from '../../terminal/flags.ts';
import { whileReachable } from '../ctl/reachable.ts';
import { clientOptions, endpointsOf } from '../ctl/session.ts';

const REQUEST_TIMEOUT_MS = 3_000;

export interface MemberReport {
  readonly name: string;
  /** Undefined if the request failed; `problem` has the reason. */
  readonly report: UsageResult | undefined;
  readonly problem: string | undefined;
}

/** The members do not report usage to this user, however often it asks. */
export class NoUsageError extends Error {}

interface Target {
  readonly name: string;
  /** Tried in order. */
  readonly endpoints: readonly string[];
}

interface QueryResult extends MemberReport {
  readonly error: unknown;
}

export class Members {
  private readonly flags: Flags;
  private readonly clients = new Map<string, Promise<Client>>();
  private targets: readonly Target[] | undefined;
  /** The last result from each unreachable member, and whether a retry is in flight. */
  private readonly unreachable = new Map<
    Target,
    { readonly response: QueryResult; isAsked: boolean }
  >();

  constructor(flags: Flags) {
    this.flags = flags;
  }

  /** @throws Error if no member returns a report */
  async reports(): Promise<MemberReport[]> {
    const isFirst = this.targets === undefined;
    this.targets ??= await this.list().catch((error: unknown) => {
      throw isAuthError(error) ? authError(error) : error;
    });
    let responses = await this.queryAll(this.targets);
    if (isFirst && responses.every(isUnreachable)) {
      // Members may advertise names that resolve only inside the cluster, so fall back to the given
      // endpoints.
      const given = await endpointsOf(this.flags);
      this.targets = given.map((url) => ({ name: url, endpoints: [url] }));
      responses = await this.queryAll(this.targets);
    }
    if (responses.every(({ report }) => report === undefined)) throw failureOf(responses);
    return responses;
  }

  close(): void {
    for (const client of this.clients.values())
      client.then(
        (one) => one.close(),
        () => undefined,
      );
  }

  /** Lists all members, even if the endpoints name only some of them. */
  private async list(): Promise<Target[]> {
    const given = await endpointsOf(this.flags);
    const client = await this.clientOf(given);
    const list = (timeoutMs: number) => client.cluster.list({ serializable: true, timeoutMs });
    const { members } = await whileReachable(list, list(REQUEST_TIMEOUT_MS), REQUEST_TIMEOUT_MS);
    return members
      .filter(({ clientUrls }) => clientUrls.length > 0)
      .map((member) => ({ name: titleOf(member), endpoints: member.clientUrls }));
  }

  /**
   * Does not wait for a member that was unreachable last time. Its response is used once it
   * arrives.
   */
  private queryAll(members: readonly Target[]): Promise<QueryResult[]> {
    return Promise.all(
      members.map((member) => {
        const last = this.unreachable.get(member);
        if (last?.isAsked === true) return last.response;
        const response = this.query(member).then((one) => {
          if (isUnreachable(one)) this.unreachable.set(member, { response: one, isAsked: false });
          else this.unreachable.delete(member);
          return one;
        });
        if (last === undefined) return response;
        last.isAsked = true;
        return last.response;
      }),
    );
  }

  private async query({ name, endpoints }: Target): Promise<QueryResult> {
    let failure: unknown;
    for (const endpoint of endpoints) {
      try {
        const client = await this.clientOf([endpoint]);
        const report = await client.usage.report(endpoint, { timeoutMs: REQUEST_TIMEOUT_MS });
        return { name, report, problem: undefined, error: undefined };
      } catch (error) {
        failure = error;
      }
    }
    return { name, report: undefined, problem: problemOf(failure), error: failure };
  }

  private clientOf(endpoints: readonly string[]): Promise<Client> {
    const key = endpoints.join(',');
    const known = this.clients.get(key);
    if (known !== undefined) return known;
    const client = clientOptions(this.flags, endpoints).then((options) => new Client(options));
    this.clients.set(key, client);
    return client;
  }
}

const isUnsupported = (error: unknown): boolean => statusOf(error) === GrpcStatus.Unimplemented;

function problemOf(error: unknown): string {
  if (isUnsupported(error)) return 'does not support usage reporting';
  const message = messageOf(error);
  return `is unreachable: ${message}`;
}

const AUTH_ERRORS = ['PermissionDenied', 'UserEmpty', 'InvalidAuthToken'] as const;
const isAuthError = (error: unknown): boolean =>
  AUTH_ERRORS.some((code) => isEtcdError(error, code));

const isUnreachable = ({ report, error }: QueryResult): boolean =>
  report === undefined && !isUnsupported(error) && !isAuthError(error);

const authError = (error: unknown): Error =>
  new NoUsageError(
    `${messageOf(error)}: with authentication enabled, only root can read usage (--user root)`,
  );

/** Explains why no member returned a report. */
function failureOf(responses: readonly QueryResult[]): Error {
  const refused = responses.find(({ error }) => isAuthError(error));
  if (refused !== undefined) return authError(refused.error);
  if (responses.some(({ error }) => isUnsupported(error)))
    return new NoUsageError(
      'this cluster runs etcd, which does not track usage: only Binnacle members report it',
    );
  return new Error(responses.map(({ name, problem }) => `${name} ${problem}`).join('; '));
}
