// Reads the settings of an etcd pod, which Bitnami's chart passes as environment variables.
import { posix } from 'node:path';
import type { ObjectMeta, PersistentVolumeClaim, Pod } from '../../operations/kubernetes/index.ts';

export type Labels = Readonly<Record<string, string>>;

export interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly secretKeyRef?: SecretKey; readonly configMapKeyRef?: SecretKey };
}

export interface SecretKey {
  readonly name: string;
  readonly key: string;
}

interface SecurityContext {
  readonly runAsUser?: number;
  readonly runAsGroup?: number;
  readonly fsGroup?: number;
}

interface Container {
  readonly name: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly Variable[];
  readonly envFrom?: readonly {
    readonly prefix?: string;
    readonly configMapRef?: { readonly name: string };
    readonly secretRef?: { readonly name: string };
  }[];
  readonly ports?: readonly { readonly hostPort?: number }[];
  readonly resources?: { readonly requests?: Labels; readonly limits?: Labels };
  readonly securityContext?: SecurityContext;
  readonly lifecycle?: { readonly preStop?: { readonly exec?: { readonly command: string[] } } };
  readonly volumeMounts?: readonly { name: string; mountPath: string; subPath?: string }[];
}

type Items = readonly { readonly key: string; readonly path: string }[];

interface Volume {
  readonly name: string;
  readonly configMap?: object;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: { readonly secretName: string; readonly items?: Items };
  readonly projected?: {
    readonly sources: readonly { secret?: { name: string; items?: Items } }[];
  };
}

export interface PodSpec {
  readonly containers: readonly Container[];
  readonly initContainers?: readonly Container[];
  readonly volumes?: readonly Volume[];
  readonly securityContext?: SecurityContext;
  readonly serviceAccountName?: string;
  readonly imagePullSecrets?: readonly { readonly name: string }[];
  readonly affinity?: {
    readonly podAntiAffinity?: {
      readonly requiredDuringSchedulingIgnoredDuringExecution?: readonly { topologyKey: string }[];
    };
  };
  readonly topologySpreadConstraints?: readonly object[];
}

export type MemberPod = Pod & { readonly spec: PodSpec };

export interface MemberSet {
  readonly metadata: ObjectMeta;
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly selector: { readonly matchLabels?: Labels };
    readonly template: { readonly metadata?: ObjectMeta; readonly spec: PodSpec };
    readonly volumeClaimTemplates?: readonly PersistentVolumeClaim[];
  };
  readonly status?: { readonly observedGeneration?: number };
}

export const hasContainer = ({ containers }: PodSpec, name: 'etcd' | 'binnacle'): boolean =>
  containers.some((container) => container.name === name);

/** The commands that start etcd with the container's variables. */
const STARTS_ETCD = /^(.*\/)?etcd$|^\/opt\/bitnami\/scripts\/etcd\/(entrypoint|run)\.sh$/;

export class EtcdPod {
  readonly spec: PodSpec;
  readonly container: Container;
  /** By name. As in Kubernetes, the last definition applies. Flags are listed as their variables. */
  readonly variables = new Map<string, Variable>();
  /** The words of the command line that are neither etcd nor one of its flags. */
  readonly otherWords: string[] = [];

  /** @param variables in place of the container's `env` */
  constructor(spec: PodSpec, variables?: readonly Variable[]) {
    this.spec = spec;
    this.container = spec.containers.find(({ name }) => name === 'etcd') ?? { name: '' };
    const { command = [], args = [], env = [] } = this.container;
    for (const variable of variables ?? env) this.variables.set(variable.name, variable);
    const words = [...command, ...args];
    for (let word = words.shift(); word !== undefined; word = words.shift()) {
      const [, flag, given] = /^--([a-z][-a-z\d]*)(?:=(.*))?$/s.exec(word) ?? [];
      if (flag === undefined) {
        if (!STARTS_ETCD.test(word)) this.otherWords.push(word);
        continue;
      }
      const value = given ?? (words[0]?.startsWith('-') === false ? words.shift() : 'true') ?? '';
      const name = `ETCD_${flag.replaceAll('-', '_').toUpperCase()}`;
      this.variables.set(name, { name, value });
    }
  }

  /** '' if the variable has no known value. */
  value(name: string): string {
    return this.variables.get(name)?.value ?? '';
  }

  isOn(name: string): boolean {
    return /^(yes|true|t|1)$/i.test(this.value(name));
  }

  /** Where the pod gets the value of `name`, or of the file that `name_FILE` names. */
  secretOfVariable(name: string): SecretKey | undefined {
    const file = this.value(`${name}_FILE`);
    return this.variables.get(name)?.valueFrom?.secretKeyRef ?? this.secretOfFile(file);
  }

  secretOfFile(path: string): SecretKey | undefined {
    const { secret, projected } = this.volumeAt(posix.dirname(path)) ?? {};
    const file = posix.basename(path);
    const sources = secret
      ? [{ name: secret.secretName, ...secret }]
      : (projected?.sources.flatMap((one) => one.secret ?? []) ?? []);
    const [found] = sources.flatMap(({ name, items = [{ key: file, path: file }] }) =>
      items.filter((item) => item.path === file).map(({ key }) => ({ name, key })),
    );
    return path === '' ? undefined : found;
  }

  volumeAt(directory: string): Volume | undefined {
    const mount = this.mountAt(directory);
    return this.spec.volumes?.find(({ name }) => name === mount?.name);
  }

  mountAt(directory: string) {
    const isThere = (path: string): boolean => posix.resolve(path) === posix.resolve(directory);
    return this.container.volumeMounts?.find(({ mountPath }) => isThere(mountPath));
  }
}
