// The role of a local cluster that uses the standby settings. The supervisor follows the source on
// behalf of all members, and starts their processes only after a promotion.
import { readdirSync } from 'node:fs';
import { NEW_PRIMARY, type StandbyState } from '../../operations/standby-state/index.ts';
import { messageOf, pause, type Logger, type PromotionMark } from '../../foundation/base/index.ts';
import { Promotions } from '../../operations/backup/archive/promotions.ts';
import { openDestination } from '../../operations/backup/destinations/open-destination.ts';
import {
  hasStandby,
  quotaBytes,
  type ClusterConfig,
} from '../../operations/cluster-config/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import {
  PrimaryWatch,
  StandbyMember,
  openSource,
  type ClusterSite,
} from '../../operations/standby/index.ts';
import { buildConfig, collectFlags } from '../../store/server-flags/index.ts';
import { StandbyPort } from '../../store/server/index.ts';
import { openCertificates } from '../../store/tls/index.ts';
import { ownLocation, standbyLocation } from './backup-location.ts';
import { memberFlags, peerUrl } from './member-flags.ts';
import type { Notices } from './notices.ts';
import { localPrimary, type PrimaryHost } from './primary.ts';
import {
  hasCopy,
  isStandby,
  newMember,
  ordinalOf,
  writeState,
  type ClusterState,
} from './state.ts';

const RETRY_MS = 1_000;

export interface RoleHost extends PrimaryHost {
  readonly notices: Notices;
  readonly config: ClusterConfig;
  issueCertificates(): Promise<void>;
  startMembers(): void;
  stopMembers(): Promise<void>;
}

export class LocalRole {
  /** Resolves when the members' ports are first open, or there is no standby to open them for. */
  readonly started = Promise.withResolvers<void>();
  private failure = '';
  private watch: PrimaryWatch | undefined;
  private readonly host: RoleHost;
  private readonly world = realWorld();
  private round = new AbortController();
  private roundSettings = '';

  constructor(host: RoleHost) {
    this.host = host;
  }

  /** Why the role cannot be carried out, or ''. */
  get problem(): string {
    return this.failure || (this.watch?.refusal ?? '');
  }

  /** Call after cluster.yaml has changed. */
  reconfigure(): void {
    if (this.settingsText() !== this.roundSettings) this.round.abort();
  }

  /** Never rejects. */
  async run(stopped: AbortSignal): Promise<void> {
    while (!stopped.aborted) {
      this.round = new AbortController();
      this.roundSettings = this.settingsText();
      try {
        await this.runRound(AbortSignal.any([stopped, this.round.signal]));
      } catch (error) {
        const problem = `standby: ${messageOf(error)}`;
        if (problem !== this.failure) this.host.notices.error(problem);
        this.failure = problem;
        this.round.abort();
        this.started.resolve();
        await pause(this.world.clock, RETRY_MS);
      }
    }
  }

  private settingsText(): string {
    const { paths, config } = this.host;
    return JSON.stringify([standbyLocation(paths, config), config.members, config.local]);
  }

  private async runRound(ended: AbortSignal): Promise<void> {
    const { paths, state, config } = this.host;
    const source = hasStandby(config)
      ? await openSource(standbyLocation(paths, config))
      : undefined;
    const site = this.siteOf(source);
    try {
      if (isStandby(state) || this.names().some((name) => hasCopy(paths, name)))
        await this.follow(site, ended);
      if (!ended.aborted) await this.serve(site, ended);
    } finally {
      source?.destination.close();
    }
  }

  private async serve(site: ClusterSite, ended: AbortSignal): Promise<void> {
    const { host } = this;
    const demoted = new AbortController();
    const over = AbortSignal.any([ended, demoted.signal]);
    const watch = (this.watch = new PrimaryWatch(site, localPrimary(host, over)));
    const watching = watch.run(ended).then(() => demoted.abort());
    await watch.untilCleared(over, (reason) => {
      const failure = `the members are not started, because ${reason}`;
      if (failure !== this.failure) host.notices.warn(failure);
      this.failure = failure;
      this.started.resolve();
    });
    this.failure = '';
    if (!over.aborted) {
      host.startMembers();
      this.started.resolve();
    }
    await watching;
    this.watch = undefined;
  }

  /** The members, and those whose copy a promotion has left behind. */
  private names(): string[] {
    const { paths, state } = this.host;
    const found = readdirSync(paths.members).flatMap(
      (one) => /^(m\d+)\.standby$/.exec(one)?.[1] ?? [],
    );
    return [...new Set([...state.members.map(({ name }) => name), ...found])];
  }

  private async follow(site: ClusterSite, ended: AbortSignal): Promise<void> {
    const { paths, state, config } = this.host;
    await this.host.stopMembers();
    if (isStandby(state)) this.resize();
    await this.host.issueCertificates();
    const names = isStandby(state) ? state.members.map(({ name }) => name) : this.names();
    const members = new Map(
      names.map((name) => [
        name,
        new StandbyMember({
          ...site,
          logger: this.loggerOf(name),
          name,
          dataDir: paths.dataDir(name),
        }),
      ]),
    );
    const closers: (() => void | Promise<void>)[] = [];
    try {
      for (const one of state.members) {
        const logger = this.loggerOf(one.name);
        const flags = collectFlags({
          argv: memberFlags(paths, config, state, one),
          environment: {},
        });
        const server = buildConfig(flags);
        const certificates = await openCertificates(server, logger);
        const progress = () => members.get(one.name)!.progress;
        const port = new StandbyPort({
          config: server,
          clock: this.world.clock,
          logger,
          certificates,
          progress,
        });
        closers.push(
          () => port.close(),
          () => certificates.close(),
        );
        await port.listen();
      }
      this.failure = '';
      if (isStandby(state)) this.started.resolve();
      await Promise.all([...members.values()].map((member) => member.run(ended)));
    } finally {
      await Promise.all(closers.map(async (close) => close()));
    }
  }

  /** The members of a standby have no membership to change. */
  private resize(): void {
    const { paths, state, config } = this.host;
    const members = state.members.sort((a, b) => ordinalOf(a) - ordinalOf(b));
    for (const member of members) member.phase = 'member';
    members.splice(config.members);
    for (let ordinal = 1; members.length < config.members; ordinal++)
      if (!members.some((one) => ordinalOf(one) === ordinal))
        members.push(newMember(state, ordinal, 'member'));
    writeState(paths, state);
  }

  private siteOf(source: ClusterSite['source']): ClusterSite {
    const { host } = this;
    const { state, notices } = host;
    return {
      world: this.world,
      logger: this.loggerOf('standby'),
      cluster: state.name,
      installationId: () => host.installationId,
      source,
      quotaBytes: () => quotaBytes(host.config.storage.quota),
      settings: () =>
        Promise.resolve({
          promote: host.config.standby.promote,
          discardSuccessor: host.config.standby.discardSuccessor,
          members: Object.fromEntries(state.members.map((one) => [one.name, peerUrl(state, one)])),
        }),
      read: () => Promise.resolve(state.standby ?? NEW_PRIMARY),
      update: (change) => Promise.try(() => this.record(change(state.standby ?? NEW_PRIMARY))),
      ownPromotions: () => this.ownPromotions(),
      beforeInstall: () => Promise.resolve(),
      announce: (reason, message) =>
        reason === 'PromotionRefused' ? notices.warn(message) : notices.done(message),
    };
  }

  private record(standby: StandbyState | undefined): StandbyState | undefined {
    const { paths, state } = this.host;
    if (standby === undefined) return undefined;
    const promotion =
      isStandby(state) && standby.role === 'primary' ? standby.promotion : undefined;
    const next: ClusterState = {
      ...state,
      standby,
      // Scaling adds the other members again.
      ...(promotion && {
        token: promotion.id,
        founded: true,
        members: state.members.filter(({ name }) => name in promotion.voters),
      }),
    };
    writeState(paths, next);
    Object.assign(state, next);
    return standby;
  }

  private async ownPromotions(): Promise<PromotionMark[]> {
    const { paths, config } = this.host;
    if (!config.backup.continuous) return [];
    const destination = await openDestination(ownLocation(paths, config).url);
    try {
      // It also lets a primary that names this standby in standby.from read the directory.
      await destination.prepare();
      return await new Promotions().list(destination);
    } finally {
      destination.close();
    }
  }

  /** Shows the warnings, which are rare. */
  private loggerOf(name: string): Logger {
    const warn: Logger['warn'] = (message, fields = {}) => {
      const { reason, error, path } = fields;
      const detail = [reason, error, path].find((one) => typeof one === 'string');
      this.host.notices.warn(`${name}: ${message}${detail === undefined ? '' : `: ${detail}`}`);
    };
    return { debug() {}, info() {}, warn, error: warn };
  }
}
