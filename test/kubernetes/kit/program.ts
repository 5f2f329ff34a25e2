// Installed by the Pulumi program, on Pulumi's own engine: the Automation API runs the program in this process.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  LocalWorkspace,
  PulumiCommand,
  type EngineEvent,
  type Stack,
  type StepEventMetadata,
} from '@pulumi/pulumi/automation/index.js';
import { stackConfig } from '../../../infra/components/testing/capture.ts';
import { deploy } from '../../../infra/stack/program.ts';
import { ENGINE_LOCATION, engineEnvironment } from '../../../infra/components/testing/engine.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Checkout } from '../kind/checkout.ts';
import type { Config, Installation } from './installation.ts';
import { RELEASE } from './kit.ts';
import type { Kubectl } from './kubectl.ts';

/** What the program makes, as kubectl names it. */
const KINDS = [
  ...[
    'statefulsets',
    'deployments',
    'services',
    'configmaps',
    'serviceaccounts',
    'roles',
    'rolebindings',
  ],
  ...['jobs', 'cronjobs', 'persistentvolumeclaims', 'poddisruptionbudgets', 'networkpolicies'],
];

/** @param directory where the engine keeps its state from one change to the next */
export function program(kubectl: Kubectl, directory: string, run = deploy): Installation {
  const state = join(directory, 'state');
  mkdirSync(state, { recursive: true });
  const settings = { projectName: 'binnacle', stackName: 'kit' };
  let known: Promise<Stack> | undefined;
  const open = async (): Promise<Stack> =>
    LocalWorkspace.createOrSelectStack(
      { ...settings, program: run },
      {
        envVars: engineEnvironment(state),
        pulumiCommand: await PulumiCommand.get(ENGINE_LOCATION),
      },
    );
  const stack = () => (known ??= open());
  return {
    name: 'program',
    async apply(config: Config) {
      const { local: _, ...keys } = config;
      const all = { name: RELEASE, namespace: kubectl.namespace, ...keys };
      const values = Object.entries(stackConfig(all)).map(([key, value]) => [key, { value }]);
      const opened = await stack();
      const previous = Object.keys(await opened.getAllConfig());
      if (previous.length > 0) await opened.removeAllConfig(previous);
      await opened.setAllConfig(Object.fromEntries(values) as Record<string, { value: string }>);
      const before = await objectsIn(kubectl);
      const steps: StepEventMetadata[] = [];
      const onEvent = ({ resourcePreEvent }: EngineEvent): void => {
        if (resourcePreEvent !== undefined) steps.push(resourcePreEvent.metadata);
      };
      await opened.up({ onEvent });
      refuseTaken(steps, before);
    },
    async remove() {
      await (await stack()).destroy();
    },
  };
}

/** The program of a release, with this checkout's SDK, because it runs in this process. */
export async function releasedProgram(commit: string) {
  const checkout = await Checkout.ofCommit(commit, scratchDirectory('release'));
  const path = join(checkout.directory, 'infra/stack/program.ts');
  const released = (await import(path)) as { deploy: typeof deploy };
  return (kubectl: Kubectl, directory: string) => program(kubectl, directory, released.deploy);
}

async function objectsIn(kubectl: Kubectl): Promise<ReadonlySet<string>> {
  const template = 'jsonpath={range .items[*]}{.kind} {.metadata.name}{"\\n"}{end}';
  return new Set((await kubectl.run('get', KINDS.join(), '-o', template)).split('\n'));
}

/**
 * Current providers refuse to create an existing object unless `upsertExistingObjects` is set. The
 * older provider under test always adopts it, so this performs the check.
 */
function refuseTaken(steps: readonly StepEventMetadata[], before: ReadonlySet<string>): void {
  const existing = new Set(before);
  for (const { op, type, provider, old, new: created } of steps) {
    if (op.startsWith('delete')) existing.delete(objectOf(type, old));
    const object = objectOf(type, created);
    const isAdopted = provider.includes('::kubernetes-adopting::');
    if (op.startsWith('create') && existing.has(object) && !isAdopted)
      throw new Error(`${object} already exists, so a current provider would fail to create it`);
  }
}

function objectOf(type: string, state: StepEventMetadata['new']): string {
  const { metadata } = (state?.inputs ?? {}) as { metadata?: { name?: string } }; // as the program wrote it
  return `${type.split(':').at(-1)} ${metadata?.name}`;
}
