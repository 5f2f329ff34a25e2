// Gives an etcd container one list of variables, with the values that the kubelet would pass.
import type { ConfigMap } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from '../kubectl/index.ts';
import { readSecret } from './credentials.ts';
import { EtcdPod, type PodSpec, type Variable } from './etcd-pod.ts';

type Kind = 'configMap' | 'secret';

async function entriesOf(kubectl: Kubectl, kind: Kind, name: string) {
  if (kind === 'configMap') return (await kubectl.get<ConfigMap>('configmap', name))?.data ?? {};
  const entries = Object.entries(await readSecret(kubectl, name));
  return Object.fromEntries(entries.map(([key, bytes]) => [key, bytes.toString()]));
}

/** Each variable from a ConfigMap or a Secret keeps its `valueFrom`. */
export async function readEtcdPod(kubectl: Kubectl, spec: PodSpec): Promise<EtcdPod> {
  const { env = [], envFrom = [] } = new EtcdPod(spec).container;
  const variables: Variable[] = [];
  for (const { prefix = '', ...source } of envFrom) {
    const kind = source.secretRef ? 'secret' : 'configMap';
    const name = source[`${kind}Ref`]?.name ?? '';
    for (const [key, value] of Object.entries(await entriesOf(kubectl, kind, name)))
      variables.push({
        name: prefix + key,
        value,
        valueFrom: { [`${kind}KeyRef`]: { name, key } },
      });
  }
  for (const variable of env) {
    const kind = variable.valueFrom?.secretKeyRef ? 'secret' : 'configMap';
    const source = variable.valueFrom?.[`${kind}KeyRef`];
    const value = source && (await entriesOf(kubectl, kind, source.name))[source.key];
    variables.push(value === undefined ? variable : { ...variable, value });
  }
  return new EtcdPod(spec, variables);
}
