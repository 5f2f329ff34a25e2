// Asks all members of a cluster what they have counted, over connections that stay open.
import { formatId, messageOf } from '../../base/index.ts';
import { Client, GrpcStatus, StatusError, isEtcdError } from '../../client/index.ts';
import type { Member, UsageResult } from '../../client/index.ts';
import type { Flags } from '../command-line/flags.ts';
import { whileReachable } from '../ctl/reachable.ts';
import { clientOptions, endpointsOf } from '../ctl/session.ts';

const ASK_TIMEOUT_MS = 3_000;

export interface MemberReport {
  readonly name: string;
  /** Undefined when it did not answer, for the reason that `problem` is. */
  readonly report: UsageResult | undefined;
  readonly problem: string | undefined;
}

/** All members are of etcd. */
export class NotToldError extends Error {
  constructor() {
    super(
      "this cluster runs etcd, which does not count its use: only Binnacle's members tell what fills them and who keeps them busy",
    );
    this.name = 'NotToldError';
  }
}

interface Asked {
  readonly name: string;
  /** In the order in which they are tried. */
  readonly endpoints: readonly string[];
}

interface Answer extends MemberReport {
  readonly error: unknown;
}

export class Members {
  private readonly flags: Flags;
  private readonly clients = new Map<string, Promise<Client>>();
  private asked: readonly Asked[] | undefined;
  /** What is known of members that do not answer, and whether they are being asked. */
  private readonly silent = new Map<Asked, { readonly answer: Answer; isAsked: boolean }>();

  constructor(flags: Flags) {
    this.flags = flags;
  }

  /** @throws NotToldError; what the members that answer refuse; Error when none answers */
  async reports(): Promise<MemberReport[]> {
    const isFirst = this.asked === undefined;
    this.asked ??= await this.list().catch((error: unknown) => {
      throw isRefusal(error) ? refusal(error) : error;
    });
    let answers = await this.askAll(this.asked);
    if (isFirst && answers.every(isSilent)) {
      // Members may advertise names that only they can resolve: then those that were given are asked.
      const given = await endpointsOf(this.flags);
      this.asked = given.map((url) => ({ name: url, endpoints: [url] }));
      answers = await this.askAll(this.asked);
    }
    if (answers.every(({ report }) => report === undefined)) throw failureOf(answers);
    return answers;
  }

  close(): void {
    for (const client of this.clients.values())
      client.then(
        (one) => one.close(),
        () => undefined,
      );
  }

  /** All that the cluster has, also where only some of them were named. */
  private async list(): Promise<Asked[]> {
    const given = await endpointsOf(this.flags);
    const client = await this.clientOf(given);
    const options = { serializable: true, timeoutMs: ASK_TIMEOUT_MS };
    const { members } = await whileReachable(
      (timeoutMs) => client.cluster.list({ serializable: true, timeoutMs }),
      client.cluster.list(options),
      ASK_TIMEOUT_MS,
    );
    return members
      .filter(({ clientUrls }) => clientUrls.length > 0)
      .map((member) => ({ name: nameOf(member), endpoints: member.clientUrls }));
  }

  /** The command does not wait again for a member that was silent the last time: what it says in the end is told then. */
  private askAll(members: readonly Asked[]): Promise<Answer[]> {
    return Promise.all(
      members.map((member) => {
        const last = this.silent.get(member);
        if (last?.isAsked === true) return last.answer;
        const answer = this.ask(member).then((one) => {
          if (isSilent(one)) this.silent.set(member, { answer: one, isAsked: false });
          else this.silent.delete(member);
          return one;
        });
        if (last === undefined) return answer;
        last.isAsked = true;
        return last.answer;
      }),
    );
  }

  private async ask({ name, endpoints }: Asked): Promise<Answer> {
    let failure: unknown;
    for (const endpoint of endpoints) {
      try {
        const client = await this.clientOf([endpoint]);
        const report = await client.usage.report(endpoint, { timeoutMs: ASK_TIMEOUT_MS });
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

const nameOf = ({ name, id }: Member): string => name || formatId(id);

const isNotTold = (error: unknown): boolean =>
  error instanceof StatusError && error.status === GrpcStatus.Unimplemented;

function problemOf(error: unknown): string {
  if (isNotTold(error)) return 'is no member of a Binnacle that counts its use';
  const message = messageOf(error);
  return `does not answer: ${message}`;
}

const REFUSALS = ['PermissionDenied', 'UserEmpty', 'InvalidAuthToken'] as const;
const isRefusal = (error: unknown): boolean => REFUSALS.some((code) => isEtcdError(error, code));

const isSilent = ({ report, error }: Answer): boolean =>
  report === undefined && !isNotTold(error) && !isRefusal(error);

const refusal = (error: unknown): Error =>
  new Error(`${messageOf(error)}: while authentication is on, only root may ask (--user root)`);

/** Why none has told anything. */
function failureOf(answers: readonly Answer[]): Error {
  const refused = answers.find(({ error }) => isRefusal(error));
  if (refused !== undefined) return refusal(refused.error);
  if (answers.some(({ error }) => isNotTold(error))) return new NotToldError();
  return new Error(answers.map(({ name, problem }) => `${name} ${problem}`).join('; '));
}
