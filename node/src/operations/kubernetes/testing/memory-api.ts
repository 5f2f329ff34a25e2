// An in-memory namespace with resource versions and conflicts. It can simulate a crash just before
// or after any write.
import {
  KubernetesError,
  type DeleteOptions,
  type KubernetesObject,
  type ObjectName,
  type PatchKind,
  type Resource,
  type ObjectApi,
} from '../index.ts';

export class Crash extends Error {}

export interface Asked {
  readonly verb: 'get' | 'list' | 'create' | 'update' | 'patch' | 'delete';
  readonly group: string;
  readonly plural: string;
  readonly name: string;
}

export class MemoryApi implements ObjectApi {
  readonly asked: Asked[] = [];
  /** Called after each write. */
  onWrite: () => void = () => {};
  /** When to crash, counted in writes. */
  crash: { writesLeft: number; isAfterwards: boolean } | undefined;
  /** By plural: the finalizers that new objects get. */
  finalizers: Readonly<Record<string, readonly string[]>> = {};
  private readonly objects = new Map<string, KubernetesObject>();
  private version = 0;

  find<T extends KubernetesObject>(of: Resource<T>, { name }: ObjectName): Promise<T | undefined> {
    this.note('get', of, name);
    return Promise.resolve(this.peek(of, name));
  }

  list<T extends KubernetesObject>(of: Resource<T>): Promise<T[]> {
    this.note('list', of, '');
    return Promise.resolve(this.all(of));
  }

  create<T extends KubernetesObject>(of: Resource<T>, object: T): Promise<T> {
    const name = object.metadata.name ?? '';
    this.note('create', of, name);
    return this.write(() => {
      if (this.objects.has(keyOf(of, name)))
        throw new KubernetesError(409, 'AlreadyExists', name, 'create');
      return this.add(of, object);
    });
  }

  replace<T extends KubernetesObject>(of: Resource<T>, object: T): Promise<T> {
    const name = object.metadata.name ?? '';
    this.note('update', of, name);
    return this.write(() => {
      const before = this.peek(of, name);
      if (before === undefined) throw new KubernetesError(404, 'NotFound', name, 'replace');
      if (before.metadata.resourceVersion !== object.metadata.resourceVersion)
        throw new KubernetesError(409, 'Conflict', name, 'replace');
      return this.put(of, object);
    });
  }

  apply<T extends KubernetesObject>(
    of: Resource<T>,
    object: T,
    { isDryRun = false } = {},
  ): Promise<T> {
    this.note('patch', of, object.metadata.name ?? '');
    if (isDryRun) return Promise.resolve(object);
    return this.write(() => {
      const before = this.peek(of, object.metadata.name ?? '');
      if (before === undefined) return this.add(of, object);
      if (of.kind === 'Pod') throw new KubernetesError(409, 'Conflict', 'it exists', 'apply');
      return this.put(of, object);
    });
  }

  patch<T extends KubernetesObject>(
    of: Resource<T>,
    { name }: ObjectName,
    _kind: PatchKind,
    body: object,
  ): Promise<T> {
    this.note('patch', of, name);
    return this.write(() => {
      const before = this.peek(of, name);
      if (before === undefined) throw new KubernetesError(404, 'NotFound', name, 'patch');
      const after = merged(before, body) as T; // an object stays an object
      if (after.metadata.resourceVersion !== before.metadata.resourceVersion)
        throw new KubernetesError(409, 'Conflict', name, 'patch');
      return this.put(of, after);
    });
  }

  delete(
    of: Resource<KubernetesObject>,
    { name }: ObjectName,
    options: DeleteOptions = {},
  ): Promise<boolean> {
    this.note('delete', of, name);
    return this.write(() => {
      const before = this.peek(of, name);
      if (before === undefined) return false;
      const { metadata } = before;
      const { uid = metadata.uid, resourceVersion = metadata.resourceVersion } = options;
      if (uid !== metadata.uid || resourceVersion !== metadata.resourceVersion)
        throw new KubernetesError(409, 'Conflict', name, 'delete');
      if (of.kind === 'Pod' && !JSON.stringify(before).includes('"nodeName"'))
        this.remove(of, name);
      else this.put(of, { ...before, metadata: { ...metadata, deletionTimestamp: 'now' } });
      return true;
    });
  }

  /** Stores a new object, with the fields that the API server adds. */
  add<T extends KubernetesObject>(of: Resource<T>, object: T): T {
    const finalizers = this.finalizers[of.plural];
    const metadata = {
      ...object.metadata,
      uid: `uid-${this.version}`,
      ...(finalizers && { finalizers }),
    };
    const isClaim = of.kind === 'PersistentVolumeClaim';
    return this.put(of, { ...(isClaim && { status: { phase: 'Pending' } }), ...object, metadata });
  }

  all<T extends KubernetesObject>(of: Resource<T>): T[] {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(keyOf(of, '')));
    return keys.map((key) => this.objects.get(key) as T); // stored under this resource by `put`
  }

  peek<T extends KubernetesObject>(of: Resource<T>, name: string): T | undefined {
    // Stored under this resource by `put`.
    return this.objects.get(keyOf(of, name)) as T | undefined;
  }

  put<T extends KubernetesObject>(of: Resource<T>, object: T | (T & Record<string, unknown>)): T {
    const resourceVersion = `${++this.version}`;
    const stored = { ...object, metadata: { ...object.metadata, resourceVersion } };
    const { name = '', deletionTimestamp, finalizers = [] } = object.metadata;
    if (deletionTimestamp === 'now' && finalizers.length === 0) this.remove(of, name);
    else this.objects.set(keyOf(of, name), stored);
    return stored;
  }

  remove(of: Resource<KubernetesObject>, name: string): void {
    this.objects.delete(keyOf(of, name));
  }

  private note(verb: Asked['verb'], of: Resource<KubernetesObject>, name: string) {
    const plural = of.subresource ? `${of.plural}/${of.subresource}` : of.plural;
    this.asked.push({ verb, group: of.group, plural, name });
  }

  private write<T>(change: () => T): Promise<T> {
    const dies = this.crash !== undefined && this.crash.writesLeft-- <= 0 ? this.crash : undefined;
    if (dies !== undefined) this.crash = undefined;
    if (dies?.isAfterwards === false) return Promise.reject(new Crash());
    try {
      const result = change();
      this.onWrite();
      return dies === undefined ? Promise.resolve(result) : Promise.reject(new Crash());
    } catch (error) {
      return Promise.reject(error as Error); // only Errors are thrown above
    }
  }
}

function keyOf({ plural }: Resource<KubernetesObject>, name: string): string {
  return `${plural}/${name}`;
}

/** RFC 7396. */
function merged(target: unknown, patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch;
  const result: Record<string, unknown> =
    typeof target === 'object' && target !== null ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) result[key] = merged(result[key], value);
  return Object.fromEntries(Object.entries(result).filter(([, value]) => value !== null));
}
