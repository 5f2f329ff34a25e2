// Installs the chart as Argo CD does: rendered without cluster access, and synced by its engine with
// selfHeal, no pruning and no ignore rule. Kustomize sets the image.
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oracle, repositoryDirectory } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import { succeed } from '../kind/checkout.ts';
import type { Config, Installation } from './installation.ts';
import { RELEASE } from './kit.ts';
import type { Kubectl } from './kubectl.ts';

const SYNC_TIMEOUT_MS = 10 * 60_000;

async function render({ image, ...values }: Config, kubectl: Kubectl, directory: string) {
  const file = join(directory, 'values.json');
  writeFileSync(file, JSON.stringify(values));
  const chart = join(repositoryDirectory, 'helm/binnacle');
  const args = ['template', RELEASE, chart, '-n', kubectl.namespace, '-f', file];
  writeFileSync(join(directory, 'chart.yaml'), await succeed(oracle('helm'), args));
  const images = [{ name: 'localhost/binnacle', newTag: image?.tag }];
  const kustomization = JSON.stringify({ resources: ['chart.yaml'], images });
  writeFileSync(join(directory, 'kustomization.yaml'), kustomization);
  return kubectl.run('kustomize', directory);
}

/** Each deployment returns when the Application is Synced and Healthy. */
export function argo(kubectl: Kubectl, directory: string): Installation {
  const file = join(directory, 'manifests.yaml');
  let engine: Background | undefined;
  const upgrade = async (config: Config, flags: readonly string[]): Promise<void> => {
    const manifests = await render(config, kubectl, directory);
    await engine?.stop();
    writeFileSync(file, manifests);
    engine = new Background(oracle('argo'), [...flags, kubectl.namespace, file], {
      logFile: join(directory, 'argo.log'),
    });
    const revision = createHash('sha256').update(manifests).digest('hex');
    const healthy = JSON.stringify({ revision, outOfSync: null, unhealthy: null, failures: null });
    const isOver = (output: string) => output.includes(healthy) || output.includes('"failures":[');
    await engine.until(isOver, SYNC_TIMEOUT_MS);
    if (!engine.output.includes(healthy)) throw new Error(`the sync failed: ${engine.output}`);
  };
  return {
    name: 'Argo CD',
    apply: (config) => upgrade(config, []),
    upgrade,
    remove: async () => void (await engine?.stop()),
  };
}
