// A standby on Kubernetes. Its state is part of the cluster state ConfigMap, so a promotion and the
// identity of the promoted data are one write.
import { NEW_PRIMARY, type Promotion, type StandbyState } from '../standby-state/index.ts';
import { parseId, present } from '../../foundation/base/index.ts';
import { urlOf } from '../backup/destinations/urls.ts';
import {
  ARCHIVES,
  DISCARD_SUCCESSOR,
  PROMOTE,
  PROMOTE_REVISION,
  STANDBY_FROM,
  STATEFUL_SETS,
  isSameData,
  newestGeneration,
  withoutRequest,
  type ClusterRecord,
  type DataMark,
  type KitStandbySource,
} from '../kubernetes/index.ts';
import { ownerOf, type StandbyDeps, type StandbyRoles } from '../pod/index.ts';
import type { StandbySource } from './follower.ts';
import { inquire } from './inquiry.ts';
import { openSource } from './open-source.ts';
import { PrimaryWatch } from './primary-watch.ts';
import { primaryOf } from './primary.ts';
import type { StandbySettings } from './role.ts';
import type { Site } from './site.ts';
import { StandbyMember } from './standby-member.ts';

const REQUESTS = ['planned', 'forced', 'detached'] as const;

export async function standbyRoles(deps: StandbyDeps): Promise<StandbyRoles> {
  const text = deps.environment[STANDBY_FROM];
  // The installers have validated it.
  const from = text === undefined ? undefined : (JSON.parse(text) as KitStandbySource);
  const source =
    from &&
    (await openSource({ ...from, url: urlOf(from.destination), keyFile: from.encryptionKeyFile }));
  return {
    follower() {
      // Without the ConfigMap, only the startup decision can tell what the cluster is.
      const recordLost = new AbortController();
      const member = new StandbyMember(
        siteOf(deps, source, { onMissing: () => recordLost.abort() }),
      );
      return {
        get progress() {
          return member.progress;
        },
        run: (stopped) => member.run(AbortSignal.any([stopped, recordLost.signal])),
      };
    },
    watcher: (instance, isServing) =>
      new PrimaryWatch(
        siteOf(deps, source, { data: instance.data }),
        primaryOf(instance.member, {
          isArchived: () => Promise.resolve(instance.isArchived),
          isServing,
        }),
      ),
  };
}

interface SiteOptions {
  readonly onMissing?: () => void;
  /** A running member changes the state only while its data is the current one. */
  readonly data?: DataMark;
}

function siteOf(
  deps: StandbyDeps,
  source: StandbySource | undefined,
  { onMissing, data }: SiteOptions,
): Site {
  const { world, logger, pods, records, volume, reporter } = deps;
  const site: Site = {
    world,
    logger,
    source,
    dataDir: deps.configNow().dataDir,
    quotaBytes: () => deps.configNow().quotaBackendBytes,
    cluster: `${pods.namespace}/${pods.statefulSet}`,
    installationId: () => records.installation?.id ?? '',
    name: pods.nameOf(pods.ordinal),
    settings: () => settingsOf(deps),
    async read() {
      const record = await records.read();
      if (record !== undefined) return record.standby ?? NEW_PRIMARY;
      onMissing?.();
      throw new Error(`${records.title} is missing`);
    },
    async update(change) {
      let written: ClusterRecord | undefined;
      await records.update((record) => {
        const isCurrent = data === undefined || isSameData(record, data);
        const changed = isCurrent ? change(record.standby ?? NEW_PRIMARY) : undefined;
        return (written = changed && withState(record, changed));
      });
      return written?.standby;
    },
    async ownPromotions() {
      const { annotations } = (await statefulSetOf(deps)).metadata;
      return annotations?.[ARCHIVES] === undefined ? [] : inquire(site);
    },
    async beforeInstall(promotion) {
      const mark = markOf(promotion);
      await volume.setGeneration(mark.generation);
      await volume.markOwner(mark.clusterId, ownerOf(pods));
    },
    announce: (reason, message) =>
      void reporter[reason === 'PromotionRefused' ? 'warn' : 'info'](reason, message),
  };
  return site;
}

/** Each change of the role starts a generation, so that no earlier data resumes. */
function withState(record: ClusterRecord, standby: StandbyState): ClusterRecord {
  if (standby.role === (record.standby ?? NEW_PRIMARY).role) return { ...record, standby };
  const generation = newestGeneration(record) + 1;
  const next = { ...withoutRequest(record), generation, standby };
  if (standby.role === 'standby') return next;
  const promotion = {
    ...present(standby.promotion, 'a standby ends with a promotion'),
    generation,
  };
  return { ...next, ...markOf(promotion), standby: { ...standby, promotion } };
}

function markOf({ clusterId, generation }: Promotion): DataMark {
  return {
    clusterId: present(parseId(clusterId), 'a promotion has a cluster ID'),
    generation: present(generation, 'a promotion on Kubernetes has a generation'),
  };
}

async function statefulSetOf({ api, pods }: StandbyDeps) {
  const set = await api.find(STATEFUL_SETS, { namespace: pods.namespace, name: pods.statefulSet });
  if (set === undefined) throw new Error(`StatefulSet ${pods.statefulSet} is missing`);
  return set;
}

async function settingsOf(deps: StandbyDeps): Promise<StandbySettings> {
  const { pods, configNow } = deps;
  const set = await statefulSetOf(deps);
  const { annotations = {} } = set.metadata;
  const scheme = configNow().advertisePeerUrls[0]?.startsWith('https:') ? 'https' : 'http';
  const ordinals = Array.from({ length: set.spec?.replicas ?? 1 }, (_, ordinal) => ordinal);
  return {
    promote: REQUESTS.find((one) => one === annotations[PROMOTE]) ?? 'none',
    discardSuccessor: annotations[DISCARD_SUCCESSOR] ?? '',
    requestId: annotations[PROMOTE_REVISION],
    members: Object.fromEntries(
      ordinals.map((one) => [pods.nameOf(one), pods.peerUrlOf(one, scheme)]),
    ),
  };
}
