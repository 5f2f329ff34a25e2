// What only happens on Kubernetes.
import { MEMBERS, type Pod } from '../../e2e/cluster/kubectl.ts';
import { whileCordoned } from '../../e2e/store/faults.ts';
import { until } from '../invariants.ts';
import { contains } from '../model.ts';
import { applied, archived, start } from '../operator.ts';
import { backUp } from '../steps/data.ts';
import { hasThree, isInUse, isPrimary, pick, type Steps } from '../steps/step.ts';
import type { KubernetesSite } from './site.ts';

const OWN = '--selector=app.kubernetes.io/instance=binnacle';

const memberOf = (site: KubernetesSite, choice: number): string =>
  `binnacle-${choice % site.settings.members}`;

async function loseVolumes(site: KubernetesSite, pods: readonly string[]): Promise<void> {
  await site.kubectl('delete', 'pvc', ...pods.map((pod) => `data-${pod}`), '--wait=false');
  await site.kubectl('delete', 'pod', ...pods, '--grace-period=1');
}

async function deleteOne(site: KubernetesSite, kind: string, choice: number): Promise<void> {
  const names = (await site.namespace.run('get', kind, OWN, '-o=name')).split('\n');
  // A new CA is in full use only after a day.
  const name = pick(
    names.filter((one) => one !== 'secret/binnacle-ca'),
    choice,
  );
  await site.kubectl('delete', name, '--wait=false');
}

export const CLUSTER_STEPS: Steps<KubernetesSite> = {
  'roll the release back': {
    isRisky: true,
    needs: ['declare a client'],
    applies: (site) => isInUse(site) && site.revisions.slice(0, -1).some(Boolean),
    async run(site, _, choice) {
      // That setting starts a drill whenever it is applied.
      const earlier = [...site.revisions.slice(0, -1).entries()].filter(
        ([, settings]) => settings !== undefined && settings.standby?.promote !== 'detached',
      );
      const [index, settings] = pick(earlier, choice);
      await site.helm('rollback', 'binnacle', `${index + 1}`);
      site.settings = { ...settings! };
      site.revisions.push(settings);
      site.archivedSince = undefined;
      await applied(site);
    },
  },
  'uninstall and reinstall': {
    isRisky: true,
    applies: isInUse,
    async run(site, world) {
      await site.helm('uninstall', 'binnacle');
      await site.namespace.wait('delete', 'pods', MEMBERS);
      site.revisions.length = 0;
      site.write({});
      await start(world, site);
    },
  },
  'delete a pod': {
    isRisky: true,
    applies: isInUse,
    run: async (site, _, choice) =>
      void (await site.kubectl('delete', 'pod', memberOf(site, choice))),
  },
  'kill the reconciler during a change': {
    isRisky: true,
    applies: isPrimary,
    async run(site, _, choice) {
      const { tls, members } = site.settings;
      const generations = site.earlierSettings.map((one) => one.tls.caGeneration);
      const caGeneration = 1 + Math.max(...generations);
      site.write(choice % 2 ? { tls: { ...tls, caGeneration } } : { members: 4 - members });
      await site.status();
      const reconciler = '--selector=app.kubernetes.io/component=reconciler';
      await site.kubectl('delete', 'pod', reconciler, '--grace-period=0', '--force');
    },
  },
  'delete a claim': {
    isRisky: true,
    setup: { members: 3 },
    applies: hasThree,
    run: (site, _, choice) => loseVolumes(site, [memberOf(site, choice)]),
  },
  'delete all claims': {
    isRisky: true,
    applies: isPrimary,
    async run(site, world) {
      const saved = site.store.latest;
      await (site.settings.backup.continuous ? archived(site) : backUp(site, world));
      const { members: length } = site.settings;
      await loseVolumes(
        site,
        Array.from({ length }, (_, i) => memberOf(site, i)),
      );
      await start(world, site);
      await world.goesBack(site, 'its latest backup', (state) => contains(state, saved));
      Object.assign(site, { archivedSince: undefined, undoesTo: undefined });
    },
  },
  'delete a ConfigMap': {
    isRisky: true,
    applies: isInUse,
    run: (site, _, choice) => deleteOne(site, 'configmaps', choice),
  },
  'delete a Secret': {
    isRisky: true,
    applies: isInUse,
    run: (site, _, choice) => deleteOne(site, 'secrets', choice),
  },
  'drain a node': {
    isRisky: true,
    applies: isInUse,
    async run(site, _, choice) {
      const { nodeName } = (await site.namespace.get<Pod>('pod', memberOf(site, choice)))!.spec;
      const own = `--pod-selector=site=${site.label['site']}`;
      await whileCordoned(nodeName, () =>
        site.kubectl('drain', nodeName, own, '--delete-emptydir-data', '--force', '--timeout=3m'),
      );
      await until('advice', `${site.name} to be ready`, () => site.unapplied());
    },
  },
};
