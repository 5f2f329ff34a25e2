// Declares a scenario: one Vitest test for each installer, each in a namespace of its own.
// The tests of a file run two at a time, because they spend much of it waiting.
import { inspect } from 'node:util';
import { afterAll, test, type TestOptions } from 'vitest';
import { isFullRun } from '../../node/src/foundation/platform/testing/variants.ts';
import { removeScratchDirectories } from '../support/paths.ts';
import { prepareCluster } from './cluster/kind.ts';
import { Namespace } from './cluster/namespace.ts';
import { print } from './commands.ts';
import { Argo } from './installers/argo.ts';
import { Helm } from './installers/helm.ts';
import { Pulumi } from './installers/pulumi.ts';
import { Store } from './store/store.ts';

const INSTALLERS = {
  helm: (namespace: Namespace) => new Helm(namespace, 'helm'),
  helm4: (namespace: Namespace) => new Helm(namespace, 'helm4'),
  pulumi: (namespace: Namespace) => new Pulumi(namespace),
  argo: (namespace: Namespace) => new Argo(namespace),
};
type InstallerName = keyof typeof INSTALLERS;

export interface Options<Name> {
  /** The installers of the default run. */
  readonly always?: readonly Name[];
  /** The installers that --all adds. */
  readonly all?: readonly Name[];
  /** Deploys as the cluster's administrator instead of a tenant. */
  readonly needsAdministrator?: boolean;
  /** It cordons, stops or reconfigures nodes, so it runs alone. */
  readonly disruptsNodes?: boolean;
  /** It needs the whole machine. */
  readonly runsAlone?: boolean;
  /** The name that the scenario's own commands give the cluster. */
  readonly release?: string;
}

export function scenario<Name extends InstallerName>(
  title: string,
  {
    always = [],
    all = [],
    needsAdministrator = false,
    disruptsNodes = false,
    runsAlone = disruptsNodes,
    release,
  }: Options<Name>,
  story: (db: Store<ReturnType<(typeof INSTALLERS)[Name]>>) => Promise<void>,
): void {
  for (const name of isFullRun ? [...always, ...all] : always)
    repeatableTest(`${title}, with ${name}`, { concurrent: !runsAlone }, async () => {
      await prepareCluster();
      // Argo CD's engine watches every kind of object.
      const namespace = await Namespace.create(name, needsAdministrator || name === 'argo');
      if (release !== undefined) namespace.release = release;
      print(`${namespace.namespace}: ${title}`);
      await using db = new Store(namespace, INSTALLERS[name](namespace));
      try {
        await story(db as Parameters<typeof story>[0]); // the installer of that name
        await db.assertNoDiff();
      } catch (error) {
        await namespace.saveState();
        throw error;
      }
    });
}

/** A test that prints the command that repeats it, if it fails. */
export function repeatableTest(
  title: string,
  options: TestOptions,
  body: () => Promise<void>,
): void {
  afterAll(removeScratchDirectories);
  test(title, options, async ({ task }) => {
    await body().catch((error: unknown) => {
      const selection = `${isFullRun ? '--all ' : ''}--keep ${task.file.name} -t "^${title}$"`;
      print(`  FAIL ${inspect(error)}\n  To repeat it: npm run test:e2e -- ${selection}`);
      throw error;
    });
  });
}
