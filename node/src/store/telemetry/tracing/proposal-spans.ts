// Traces a call's proposals: when each was sent to raft, and when it was applied or failed.
import { AsyncLocalStorage } from 'node:async_hooks';
import { asError } from '../../../foundation/base/index.ts';
import type { MemberApi } from '../../api/index.ts';
import type { Outcome } from '../../apply/index.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { Span } from './span.ts';
import { workOfProposal } from './work.ts';

/** The active span, for code that has no reference to the call. */
export const currentSpan = new AsyncLocalStorage<Span>();

class Proposal {
  private readonly span: Span;
  /** Whether the span was created for this proposal and ends with it. */
  private readonly isOwn: boolean;

  constructor(parent: Span, request: Partial<InternalRaftRequest>) {
    const work = workOfProposal(request);
    this.isOwn = work !== undefined;
    this.span = work === undefined ? parent : parent.child(work.name, work.attributes);
  }

  sent(): void {
    this.span.addEvent('Send raft proposal');
  }

  applied(): void {
    this.span.addEvent('Receive raft result');
    this.end();
  }

  failed(error: unknown): void {
    const { name, message } = asError(error);
    this.span.addEvent('exception', { 'exception.type': name, 'exception.message': message });
    this.end();
  }

  private end(): void {
    if (this.isOwn) this.span.end();
  }
}

/** Wraps `member` so that the proposals of traced calls are recorded. */
export function withProposalSpans<Member extends Pick<MemberApi, 'submit' | 'propose'>>(
  member: Member,
): Member {
  const submit: MemberApi['submit'] = (request, outcome, caller) => {
    const parent = currentSpan.getStore();
    if (parent === undefined) return member.submit(request, outcome, caller);
    const proposal = new Proposal(parent, request);
    try {
      const seen: Outcome = {
        call: outcome.call,
        proposed: (data) => outcome.proposed?.(data),
        applied(applied) {
          proposal.applied();
          outcome.applied(applied);
        },
        failed(error) {
          proposal.failed(error);
          outcome.failed(error);
        },
        get isWanted() {
          return outcome.isWanted !== false;
        },
      };
      member.submit(request, seen, caller);
    } catch (error) {
      proposal.failed(error);
      throw error;
    }
    proposal.sent();
  };
  const propose: MemberApi['propose'] = async (request, caller) => {
    const parent = currentSpan.getStore();
    if (parent === undefined) return member.propose(request, caller);
    const proposal = new Proposal(parent, request);
    try {
      const proposed = member.propose(request, caller);
      proposal.sent();
      const applied = await proposed;
      proposal.applied();
      return applied;
    } catch (error) {
      proposal.failed(error);
      throw error;
    }
  };
  return new Proxy(member, {
    get(target, name): unknown {
      if (name === 'submit') return submit;
      if (name === 'propose') return propose;
      return Reflect.get(target, name, target);
    },
  });
}
