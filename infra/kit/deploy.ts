// `up`, `scale` and `rotate` on Kubernetes: summarize the change, preview it, confirm, apply and
// wait.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { warningsOf } from '../../node/src/cluster-config/index.ts';
import { clientEntries } from '../../node/src/cluster-config/clients.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import { paint } from '../../node/src/terminal/paint.ts';
import { kitFileOf } from '../objects/kit-json.ts';
import type { Arguments } from './arguments.ts';
import { ENGINES, EXIT_MISSING, deploymentOf, setupOf, wantedFile } from './deployment.ts';
import type { Deployment, Engine } from './engine.ts';
import { follow } from './follow.ts';
import { buildImage, loadImage, planImage } from './image.ts';
import { stoppedNodesText } from './kind.ts';
import type { Kubectl } from '../../node/src/kubectl/kubectl.ts';
import { deployedKitFile } from './live.ts';
import { nextAfterUp } from './next.ts';
import { missingFor, placeOf, prepare, type Place } from './place.ts';
import { summarizeChange } from './plan.ts';
import { planWarnings } from './plan-warnings.ts';
import { confirmed, type Screen } from '../../node/src/kubectl/screen.ts';
import type { SettingsFile, Settings } from './settings.ts';

/** @returns the exit code */
export async function deploy(args: Arguments, screen: Screen): Promise<number> {
  const file = wantedFile(args);
  const configured = file.read();
  const engine = ENGINES[args.engine];
  const missing = engine.missing() ?? missingFor(args);
  const place = await placeOf(args, configured, missing !== undefined);
  const isDeployed = await explain(args, configured, place, screen);
  if (missing !== undefined) {
    screen.line(`${missing}\nThe summary above shows what would happen. Nothing was changed.`);
    return EXIT_MISSING;
  }
  // The image cannot be loaded into a stopped node, and a rollout would wait for its member.
  const stopped = stoppedNodesText(place.nodes);
  if (stopped !== undefined) throw new Problem(`Nothing was changed: ${stopped}`);
  await checkClientNamespaces(configured, place);
  await engine.prepare(file, args);
  // Pulumi builds the image as one of its resources.
  const isOwnBuild = args.engine === 'kubectl' && configured.build.enabled;
  const image = isOwnBuild ? await planImage(configured, place) : undefined;
  const settings = image?.settings ?? configured;
  const deployment = deploymentOf(args, file, settings, place, screen);
  const buildsImage = image !== undefined && !image.isLoaded;
  if (buildsImage) screen.line(`  image ${image.name} will be built and loaded into the nodes\n`);
  const isChange =
    !place.exists ||
    (await preview(engine, deployment, wantedFile(args), !isDeployed)) ||
    buildsImage;
  if (!isChange) screen.line('  No changes: the cluster matches the configuration.');
  else if (isDeployed)
    screen.line(
      '\n  Members restart, one at a time, only if spec.template of the StatefulSet changes.\n',
    );
  if (args.isPlanOnly) return 0;
  if (isChange) {
    if (!(await confirmed(screen, args.isConfirmed))) return 1;
    // Build first, so that a failed build leaves the cluster and the file unchanged.
    if (buildsImage) await buildImage(image, deployment.print);
    // Re-read the file, because Pulumi may have modified it.
    if (args.command !== 'up' || args.base !== '') wantedFile(args).save();
    await prepare(place, settings, deployment.print);
    if (buildsImage) await loadImage(image, deployment.print);
  }
  if (isChange) await engine.up(deployment);
  await follow(deployment);
  for (const line of nextAfterUp(args, settings, place.kubectl.command)) screen.line(line);
  return 0;
}

/**
 * Prints warnings and a summary of the change.
 * @returns whether the cluster is deployed
 */
async function explain(
  args: Arguments,
  settings: Settings,
  place: Place,
  screen: Screen,
): Promise<boolean> {
  const { config, build, namespace } = settings;
  const { kubectl, exists, isNewKind } = place;
  const hasNamespace = exists && (await kubectl.hasNamespace());
  const deployed = hasNamespace ? await deployedKitFile(kubectl, config.name) : undefined;
  const kept = hasNamespace && deployed === undefined ? await keptVolumes(kubectl, config) : [];
  const notes = [
    ...warningsOf(config),
    ...(hasNamespace ? await planWarnings(config, kubectl) : []),
  ];
  if (deployed === undefined && args.engine === 'kubectl' && !args.isEngineGiven)
    notes.push('Pulumi is not installed or not logged in, so the objects are applied with kubectl');
  for (const note of notes) screen.line(`note: ${note}`);
  screen.line(`${paint(config.name, 'bold', screen.color)}  ${place.text}\n`);
  const summary = summarizeChange(deployed, kitFileOf(setupOf(settings)), kept);
  if (isNewKind)
    summary.push(
      `kind cluster ${build.kindCluster} will be created (worker nodes: ${build.kindWorkers})`,
    );
  if (exists && !hasNamespace) summary.push(`namespace ${namespace} will be created`);
  for (const line of summary) screen.line(`  ${line}`);
  if (summary.length > 0) screen.line();
  return deployed !== undefined;
}

/** The claims retained by `down` that the members will mount again. */
async function keptVolumes(
  kubectl: Kubectl,
  { name, members, storage }: Settings['config'],
): Promise<string[]> {
  if (storage.ephemeral) return [];
  const claims = await kubectl.list<{ metadata: { name: string } }>(
    'persistentvolumeclaims',
    `app.kubernetes.io/instance=${name},app.kubernetes.io/component=member`,
  );
  return Array.from({ length: members }, (_, ordinal) => `data-${name}-${ordinal}`).filter(
    (claim) => claims.some(({ metadata }) => metadata.name === claim),
  );
}

/** @throws Problem, because applying the other objects would leave the change half done */
async function checkClientNamespaces({ config, namespace }: Settings, place: Place): Promise<void> {
  for (const [name, { namespace: own }] of clientEntries(config)) {
    if (own === '' || own === namespace) continue;
    if (place.exists && (await place.kubectl.within(own).hasNamespace())) continue;
    throw new Problem(
      `Nothing was changed: clients.${name}.namespace: the namespace ${own} does not exist; create it first, or set clients.${name}.enabled to false`,
    );
  }
}

/** Pulumi reads its settings from a file, so unsaved changes are passed in a temporary copy. */
async function preview(
  engine: Engine,
  deployment: Deployment,
  file: SettingsFile,
  isNew: boolean,
): Promise<boolean> {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-plan-'));
  try {
    const settingsPath = join(directory, `Pulumi.${deployment.stack}.yaml`);
    file.saveAs(settingsPath);
    return await engine.preview({ ...deployment, settingsPath }, isNew);
  } finally {
    rmSync(directory, { recursive: true });
  }
}
