// Reads the settings of an etcd pod, which Bitnami's chart passes as environment variables.
import { posix } from 'node:path';
import type { ObjectMeta, PersistentVolumeClaim, Pod } from '../../kubernetes/index.ts';

export type Labels = Readonly<Record<string, string>>;

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly secretKeyRef?: SecretKey };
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
  readonly args?: readonly string[];
  readonly env?: readonly Variable[];
  readonly envFrom?: readonly object[];
  readonly securityContext?: SecurityContext;
  readonly lifecycle?: { readonly preStop?: { readonly exec?: { readonly command: string[] } } };
  readonly volumeMounts?: readonly { name: string; mountPath: string; subPath?: string }[];
}

interface Volume {
  readonly name: string;
  readonly configMap?: object;
  readonly secret?: { readonly secretName: string };
  readonly projected?: { readonly sources: readonly { secret?: { name: string } }[] };
}

export interface PodSpec {
  readonly containers: readonly Container[];
  readonly volumes?: readonly Volume[];
  readonly securityContext?: SecurityContext;
  readonly nodeSelector?: Labels;
  readonly tolerations?: readonly object[];
  readonly affinity?: { readonly nodeAffinity?: object };
  readonly schedulerName?: string;
  readonly runtimeClassName?: string;
  readonly dnsConfig?: object;
}

export type MemberPod = Pod & { readonly spec: PodSpec };

export interface MemberSet {
  readonly metadata: ObjectMeta;
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly selector: { readonly matchLabels?: Labels };
    readonly template: { readonly spec: PodSpec };
    readonly volumeClaimTemplates?: readonly PersistentVolumeClaim[];
  };
  readonly status?: { readonly observedGeneration?: number };
}

export const hasContainer = ({ containers }: PodSpec, name: 'etcd' | 'binnacle'): boolean =>
  containers.some((container) => container.name === name);

export class EtcdPod {
  readonly spec: PodSpec;
  readonly container: Container;

  constructor(spec: PodSpec) {
    this.spec = spec;
    this.container = spec.containers.find(({ name }) => name === 'etcd') ?? { name: '' };
  }

  /** '' if the variable is not set to a literal value. */
  value(name: string): string {
    return this.variable(name)?.value ?? '';
  }

  isOn(name: string): boolean {
    return /^(yes|true|1)$/i.test(this.value(name));
  }

  /** Where the pod gets the value of `name`, or of the file that `name_FILE` names. */
  secretOfVariable(name: string): SecretKey | undefined {
    const file = this.value(`${name}_FILE`);
    return this.variable(name)?.valueFrom?.secretKeyRef ?? this.secretOfFile(file);
  }

  secretOfFile(path: string): SecretKey | undefined {
    const { secret, projected } = this.volumeAt(posix.dirname(path)) ?? {};
    const name = secret?.secretName ?? projected?.sources.find((one) => one.secret)?.secret?.name;
    return name === undefined ? undefined : { name, key: posix.basename(path) };
  }

  volumeAt(directory: string): Volume | undefined {
    const mount = this.mountAt(directory);
    return this.spec.volumes?.find(({ name }) => name === mount?.name);
  }

  mountAt(directory: string) {
    const isThere = (path: string): boolean => posix.resolve(path) === posix.resolve(directory);
    return this.container.volumeMounts?.find(({ mountPath }) => isThere(mountPath));
  }

  /** As in Kubernetes, the last of several definitions applies. */
  private variable(name: string): Variable | undefined {
    return this.container.env?.findLast((one) => one.name === name);
  }
}
