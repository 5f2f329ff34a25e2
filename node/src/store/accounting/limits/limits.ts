// Enforces the limits of users, certificates and prefixes on this member. Permissions are checked
// first, so a client that is denied neither uses up a limit nor learns anything from one.
import { ANONYMOUS } from '../../auth/index.ts';
import {
  isEtcdError,
  type CallContext,
  type Logger,
  type World,
} from '../../../foundation/base/index.ts';
import { recipe, type CallObserver, type MemberApi } from '../../api/index.ts';
import { checkOperations } from '../../apply/index.ts';
import type { MvccStore } from '../../storage/index.ts';
import { END_OF_KEYS, type Watcher, type WatchHub, type WatchOptions } from '../../watch/index.ts';
import type { ClientRequest } from '../requests/client-request.ts';
import { FROM_KEY_ON, rangeOf, type TextRange } from '../requests/key-range.ts';
import { charge } from './charge.ts';
import { isExempt, isLimitedMethod } from './exemptions.ts';
import { LimitGuard } from './guard.ts';
import type { LimitedSubject } from './limited-subject.ts';
import { LimitTable } from './table.ts';
import { OpenWatchers } from './watchers.ts';

/** etcd reports errors from these services with the code Unknown. */
const RECIPES = /^\/v3(lock|election)pb\./;

interface LimitedMember extends Pick<MemberApi, 'access' | 'leases' | 'linearizableRead'> {
  readonly store: MvccStore;
  readonly hub: Pick<WatchHub, 'watchers' | 'onLeave'>;
  readonly world: Pick<World, 'clock'>;
  readonly logger: Logger;
  readonly memory?: { readonly budget: { limitTableBytes: number } };
}

export class ClientLimits {
  private readonly member: LimitedMember;
  private readonly isEnforcing: boolean;
  private readonly table: LimitTable;
  private readonly guard: LimitGuard;
  private readonly watchers = new OpenWatchers();
  /** Number of requests and watchers rejected by a limit. */
  rejected = 0;

  /** @param isEnforcing if false, no request is limited, but only root can change limits */
  constructor(member: LimitedMember, isEnforcing = true) {
    const { store, hub, world, logger } = member;
    this.member = member;
    this.isEnforcing = isEnforcing;
    this.table = new LimitTable(store, world.clock, logger);
    // Limits are ordinary keys, so they count as data. Dropping some would lift them.
    const charge = (): void => {
      if (member.memory) member.memory.budget.limitTableBytes = this.table.heapBytes;
    };
    charge();
    this.table.onLoaded = () => {
      charge();
      this.recountWatchers();
    };
    this.guard = new LimitGuard(this.table);
    hub.onLeave.add((watcher) => this.watchers.remove(watcher));
  }

  get isActive(): boolean {
    return this.isEnforcing && !this.table.isEmpty;
  }

  /** @throws StatusError ResourceExhausted; EtcdError NoSpace or a permission error */
  admit(request: ClientRequest): CallObserver | undefined | Promise<CallObserver | undefined> {
    const { access } = this.member;
    if (!(this.isActive || access.isEnabled) || !isLimitedMethod(request)) return undefined;
    if (!access.isEnabled) return this.charge(request, this.subjectsOf(request), true);
    const isGuarded = !request.method.isReading && this.guard.requiresRoot(request);
    if (!isGuarded && this.subjectsOf(request).size === 0) return undefined;
    const admit = (): Promise<CallObserver | undefined> => this.admitIfPermitted(request);
    return RECIPES.test(request.method.registration.path) ? recipe(admit) : admit();
  }

  /**
   * Calls `open` unless the watcher is over a limit.
   * @throws StatusError ResourceExhausted
   */
  admitWatcher(
    call: CallContext,
    user: string,
    options: WatchOptions,
    open: () => Watcher,
  ): Watcher {
    if (!this.isActive) return open();
    const subjects = this.subjectsOfWatcher(call, user, options);
    this.countRejection(() => this.watchers.check(subjects));
    const watcher = open();
    this.watchers.add(watcher, subjects);
    return watcher;
  }

  private async admitIfPermitted(request: ClientRequest): Promise<CallObserver | undefined> {
    const { member } = this;
    try {
      await this.authorize(request);
    } catch (error) {
      if (!isEtcdError(error, 'PermissionDenied')) throw error;
      // This member may not have applied a recent grant yet. Reads are checked again when they are
      // served.
      if (!request.method.changes(request.message)) return undefined;
      await member.linearizableRead(request.call);
      await this.authorize(request);
    }
    const isRoot = member.access.auth.isRoot({ ...ANONYMOUS, username: request.user });
    return this.charge(request, this.subjectsOf(request), isRoot);
  }

  /** Writes are checked again by the applier, whose result is the same on all members. */
  private async authorize(request: ClientRequest): Promise<void> {
    const { access, leases } = this.member;
    const caller = await access.requireLogin(request.call);
    request.user = caller.username;
    checkOperations(access.auth, leases, caller, request.operations);
    if (this.guard.requiresRoot(request)) access.auth.checkRoot(caller);
  }

  private charge(
    request: ClientRequest,
    subjects: ReadonlySet<LimitedSubject>,
    isAdmin: boolean,
  ): CallObserver | undefined {
    const { member, guard, watchers } = this;
    const isGuarded = member.access.isEnabled && guard.requiresRoot(request);
    if (subjects.size === 0 && !isGuarded) return undefined;
    const charged = subjects.size > 0 && !isExempt(request, member, isAdmin) ? [...subjects] : [];
    const isWatcher = request.method.verb === 'observe';
    const nowMs = member.world.clock.monotonicMs();
    return this.countRejection(() => {
      if (isWatcher) watchers.check(charged);
      const admission = charge(request, charged, member.store, nowMs);
      if (isGuarded) admission.onEnd(guard.beginChange());
      if (isWatcher) {
        watchers.add(admission, charged);
        admission.onEnd(() => watchers.remove(admission));
      }
      return admission;
    });
  }

  private countRejection<Result>(admit: () => Result): Result {
    try {
      return admit();
    } catch (error) {
      this.rejected++;
      throw error;
    }
  }

  private subjectsOf({ user, certificate, operations }: ClientRequest): Set<LimitedSubject> {
    if (!this.isActive) return new Set();
    return this.table.subjectsOf(user, certificate, operations.map(rangeOf));
  }

  private subjectsOfWatcher(
    call: CallContext,
    user: string,
    options: WatchOptions,
  ): Set<LimitedSubject> {
    const { key, end = '' } = options;
    const range: TextRange = { key, end: end === END_OF_KEYS ? FROM_KEY_ON : end };
    return this.table.subjectsOf(user, call.certificateCommonName ?? '', [range]);
  }

  /**
   * Applies new limits to watchers that are already open. Watchers without a call are internal
   * ones, used for locks.
   */
  private recountWatchers(): void {
    const { hub, access } = this.member;
    for (const watcher of hub.watchers()) {
      const { call } = watcher.stream.sink;
      if (call === undefined) continue;
      const subjects = this.subjectsOfWatcher(call, access.nameOf(call), watcher.options);
      this.watchers.add(watcher, subjects);
    }
  }
}
