// Deploys the same objects as Pulumi, in the same order, with server-side apply. It keeps no state:
// obsolete objects are found by their labels.
import { Problem } from '../../node/src/terminal/problem.ts';
import type { KubernetesObject } from '../objects/index.ts';
import type { Engine } from './engine.ts';
import { isInstalled, type Kubectl } from '../../node/src/kubectl/kubectl.ts';
import { keepFixed, keyOfObject, owned, existingObjects, obsolete, listOf } from './live.ts';

export const FIELD_MANAGER = 'binnacle-kit';
const AS_APPLIED = ['--server-side', '--force-conflicts', `--field-manager=${FIELD_MANAGER}`];

const NO_DIFFERENCE = { code: 0, stdout: '', stderr: '' };

export const kubectlEngine: Engine = {
  missing: () =>
    isInstalled('kubectl')
      ? undefined
      : 'kubectl is not on PATH; see kubernetes.io/docs/tasks/tools to install it',

  async prepare(file, { command }) {
    const key = (['fromStack', 'registry'] as const).find((each) => file.read().build[each] !== '');
    if (command !== 'down' && key !== undefined)
      throw new Problem(
        `${file.path}: build.${key} requires Pulumi. With kubectl, push the image with \`npm run image\`, and set image.registry instead.`,
      );
  },

  async preview({ kubectl, wanted, settings, print }) {
    const live = await existingObjects(kubectl, wanted);
    const made = wanted.filter((object) => !live.has(keyOfObject(object)));
    const gone = await obsolete(kubectl, wanted, settings.config.name);
    for (const object of made) print(`+ ${keyOfObject(object)}`);
    for (const object of gone) print(`- ${keyOfObject(object)}`);
    const kept = wanted
      .filter((object) => !made.includes(object))
      .map((object) => keepFixed(live.get(keyOfObject(object)), object));
    const args = ['diff', ...AS_APPLIED, '-f', '-'];
    const { code, stdout, stderr } =
      kept.length === 0 ? NO_DIFFERENCE : await kubectl.within('').try(args, listOf(kept));
    if (code > 1) throw new Problem(`kubectl diff: ${stderr.trim()}`);
    if (code === 1) printAll(print, stdout);
    return code === 1 || made.length + gone.length > 0;
  },

  async up({ kubectl, wanted, settings, print }) {
    const live = await existingObjects(kubectl, wanted);
    const objects = wanted.map((object) => keepFixed(live.get(keyOfObject(object)), object));
    // First, because only the deployed configuration names the namespaces of removed clients.
    const gone = await obsolete(kubectl, wanted, settings.config.name);
    const args = ['apply', ...AS_APPLIED, '-f', '-'];
    printAll(print, await kubectl.within('').run(args, listOf(objects)));
    await remove(gone, kubectl, print);
  },

  async previewDown({ kubectl, settings, print }) {
    for (const object of await owned(kubectl, settings.config.name))
      print(`- ${keyOfObject(object)}`);
  },

  async down({ kubectl, settings, print }) {
    const objects = await owned(kubectl, settings.config.name);
    // Delete Jobs first, so that none runs against a disappearing cluster. Delete RBAC last,
    // because members read their StatefulSet while they shut down.
    const isFirst = ({ kind }: KubernetesObject): boolean =>
      ['CronJob', 'Job', 'StatefulSet'].includes(kind);
    await remove(objects.filter(isFirst), kubectl, print);
    await waitForMembersToExit(kubectl, settings.config.name);
    const rest = objects.filter((object) => !isFirst(object));
    await remove(rest, kubectl, print);
  },
};

async function remove(
  objects: readonly KubernetesObject[],
  kubectl: Kubectl,
  print: (line: string) => void,
): Promise<void> {
  if (objects.length === 0) return;
  const args = ['delete', '--ignore-not-found', '--wait=false', '-f', '-'];
  printAll(print, await kubectl.within('').run(args, listOf(objects)));
}

function printAll(print: (line: string) => void, output: string): void {
  for (const line of output.trim().split('\n')) print(line);
}

/** Waits no longer than the grace period. Kubernetes removes any remaining pods. */
async function waitForMembersToExit(kubectl: Kubectl, cluster: string): Promise<void> {
  const selector = `app.kubernetes.io/instance=${cluster},app.kubernetes.io/component=member`;
  await kubectl.try(['wait', '--for=delete', 'pod', '-l', selector, '--timeout=75s']);
}
