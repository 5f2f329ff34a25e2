// Runs `binnacle ctl` in a pod whose only settings come from a declared client's Secret.
import { eventually } from '../../../node/src/platform/testing/waiting.ts';
import { Kubectl, type Pod } from '../kit/kubectl.ts';

const LIMIT_MS = 180_000;

/** The image that the kit has loaded into the nodes. */
export async function loadedImage(): Promise<string> {
  const member = await new Kubectl('default').get<Pod>('pod', 'binnacle-0');
  return member?.spec.containers[0]?.image ?? '';
}

/** @returns the output, whether or not the command succeeded */
export async function ctlInPod(
  kubectl: Kubectl,
  secretName: string,
  ...args: string[]
): Promise<string> {
  const name = `ctl-${Date.now()}`;
  const container = {
    name: 'ctl',
    image: await loadedImage(),
    args: ['ctl', '--command-timeout=60s', ...args],
    envFrom: [{ secretRef: { name: secretName } }],
    volumeMounts: [{ name: 'binnacle', mountPath: '/etc/binnacle', readOnly: true }],
  };
  const volumes = [{ name: 'binnacle', secret: { secretName } }];
  const spec = { restartPolicy: 'Never', containers: [container], volumes };
  await kubectl.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
  const hasExited = async () => {
    const phase = (await kubectl.get<Pod>('pod', name))?.status.phase;
    return phase === 'Succeeded' || phase === 'Failed' || undefined;
  };
  await eventually(`the exit of pod ${name}`, hasExited, LIMIT_MS);
  const output = await kubectl.run('logs', name);
  await kubectl.run('delete', 'pod', name, '--wait=false');
  return output;
}
