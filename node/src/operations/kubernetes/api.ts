// A small Kubernetes API client for namespaced resources, using plain JSON.
// docs/design/dependencies.md explains why this does not use the official client.
import {
  podAccess,
  socketAccess,
  type ApiServerAccess,
  type Credentials,
  type PodAccessOptions,
} from './access.ts';
import { KubernetesError, errorFromResponse, isKubernetesError } from './errors.ts';
import { ApiConnection } from './http.ts';
import { withRetry, type Pause } from './retry.ts';
import { collectionPath, type Resource } from './resources.ts';
import type { KubernetesObject } from './types.ts';

const DEFAULT_TIMEOUT_MS = 10_000;
/**
 * Jobs retry, because a failed one may not be rerun. Together with a restore's own retries (in
 * backup/), this must stay below the timeout of a restore request.
 */
const JOB_RETRY_FOR_MS = 30_000;
const PAGE_SIZE = 500;
const CONFLICT_RETRIES = 5;

export interface ObjectName {
  readonly namespace: string;
  readonly name: string;
}

export interface ListOptions {
  readonly namespace: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface DeleteOptions {
  readonly propagationPolicy?: 'Orphan' | 'Background' | 'Foreground';
  /** Deletes the object only if it has this UID, not a newer one with the same name. */
  readonly uid?: string;
  /** Deletes the object only if it has not changed since this version. */
  readonly resourceVersion?: string;
}

/** JSON merge patch (RFC 7396), JSON patch (RFC 6902) or strategic merge patch. */
export type PatchKind = 'merge' | 'json' | 'strategic';

const PATCH_TYPES: Readonly<Record<PatchKind, string>> = {
  merge: 'application/merge-patch+json',
  json: 'application/json-patch+json',
  strategic: 'application/strategic-merge-patch+json',
};

interface ApiOptions {
  readonly timeoutMs?: number | undefined;
  /** How long to retry transient failures. Unset for callers with their own retry loop. */
  readonly retryForMs?: number;
  /** Waits between retries. */
  readonly pause?: Pause;
}

/** All methods reject with KubernetesError. */
export class KubernetesApi {
  /** The API server's time in its last response, to the second. Undefined before the first. */
  serverMs: number | undefined;
  private readonly connection: ApiConnection;
  private readonly options: ApiOptions;

  constructor(access: ApiServerAccess, options: ApiOptions) {
    this.connection = new ApiConnection(access);
    this.options = options;
  }

  /** Like `fromPod`, but retries transient failures. */
  static forJob(): KubernetesApi {
    return new KubernetesApi(podAccess(), { retryForMs: JOB_RETRY_FOR_MS });
  }

  /**
   * Authenticates as the pod's service account.
   * @throws KubernetesError (NotInCluster)
   */
  static fromPod(options?: PodAccessOptions, timeoutMs?: number): KubernetesApi {
    return new KubernetesApi(podAccess(options), { timeoutMs });
  }

  static fromSocket(path: string): KubernetesApi {
    return new KubernetesApi(socketAccess(path), {});
  }

  /** Uses static credentials. */
  static fromOptions(options: ApiOptions & Credentials & { server: string }): KubernetesApi {
    return new KubernetesApi({ server: options.server, credentials: async () => options }, options);
  }

  async get<T extends KubernetesObject>(of: Resource<T>, name: ObjectName): Promise<T> {
    return this.send<T>('GET', of, name);
  }

  /** Like `get`, but returns undefined if the object does not exist. */
  async find<T extends KubernetesObject>(
    of: Resource<T>,
    name: ObjectName,
  ): Promise<T | undefined> {
    try {
      return await this.get(of, name);
    } catch (error) {
      if (isKubernetesError(error) && error.status === 404) return undefined;
      throw error;
    }
  }

  /** Follows pagination to the end. */
  async list<T extends KubernetesObject>(of: Resource<T>, options: ListOptions): Promise<T[]> {
    const found: T[] = [];
    let next = '';
    do {
      const query = new URLSearchParams({ limit: `${PAGE_SIZE}` });
      if (options.labelSelector !== undefined) query.set('labelSelector', options.labelSelector);
      if (options.fieldSelector !== undefined) query.set('fieldSelector', options.fieldSelector);
      if (next !== '') query.set('continue', next);
      const page = await this.send<Page<T>>('GET', of, options, { query });
      found.push(...(page.items ?? []));
      next = page.metadata?.continue ?? '';
    } while (next !== '');
    return found;
  }

  /** @throws KubernetesError (AlreadyExists) for all but one of several concurrent callers */
  async create<T extends KubernetesObject>(of: Resource<T>, object: T): Promise<T> {
    const { namespace, name } = object.metadata;
    const where = { namespace: namespaceOf(namespace, of) };
    return this.send<T>('POST', of, where, { body: typed(of, object), label: name ?? '' });
  }

  /** @throws KubernetesError (Conflict) if the object's resourceVersion is stale */
  async replace<T extends KubernetesObject>(of: Resource<T>, object: T): Promise<T> {
    const { namespace, name = '' } = object.metadata;
    const where = { namespace: namespaceOf(namespace, of), name };
    return this.send<T>('PUT', of, where, { body: typed(of, object) });
  }

  /** Read-modify-write, retried on conflict. `change` returns undefined to skip the write. */
  async modify<T extends KubernetesObject>(
    of: Resource<T>,
    name: ObjectName,
    change: (object: T) => T | undefined,
  ): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      const before = await this.get(of, name);
      const after = change(before);
      if (after === undefined) return before;
      try {
        return await this.replace(of, after);
      } catch (error) {
        if (!isKubernetesError(error, 'Conflict') || attempt === CONFLICT_RETRIES) throw error;
      }
    }
  }

  /** `body` is an object, or a list of operations for a JSON patch. */
  async patch<T extends KubernetesObject>(
    of: Resource<T>,
    name: ObjectName,
    kind: PatchKind,
    body: object,
  ): Promise<T> {
    return this.send<T>('PATCH', of, name, { body, contentType: PATCH_TYPES[kind] });
  }

  /**
   * Server-side apply. Unlike `create`, the request names the object, so RBAC can restrict it to
   * that name.
   */
  async apply<T extends KubernetesObject>(
    of: Resource<T>,
    object: T,
    { isDryRun = false } = {},
  ): Promise<T> {
    const { namespace, name = '' } = object.metadata;
    const where = { namespace: namespaceOf(namespace, of), name };
    const query = new URLSearchParams({
      fieldManager: 'binnacle',
      ...(isDryRun && { dryRun: 'All' }),
    });
    const contentType = 'application/apply-patch+yaml';
    return this.send<T>('PATCH', of, where, { body: typed(of, object), query, contentType });
  }

  /** Returns false if the object did not exist. */
  async delete<T extends KubernetesObject>(
    of: Resource<T>,
    name: ObjectName,
    { propagationPolicy, ...preconditions }: DeleteOptions = {},
  ): Promise<boolean> {
    const body = {
      apiVersion: 'v1',
      kind: 'DeleteOptions',
      propagationPolicy,
      ...(Object.keys(preconditions).length > 0 && { preconditions }),
    };
    try {
      await this.send('DELETE', of, name, { body });
      return true;
    } catch (error) {
      if (isKubernetesError(error) && error.status === 404) return false;
      throw error;
    }
  }

  /**
   * Calls `onChange` once the watch is established, and whenever the object may have changed.
   * Resolves when the watch ends, for whatever reason.
   */
  watch(
    of: Resource<KubernetesObject>,
    { namespace, name }: ObjectName,
    onChange: () => void,
    signal: AbortSignal,
  ): Promise<void> {
    // With this selector, RBAC rules that name the object apply.
    const query = new URLSearchParams({ watch: 'true', fieldSelector: `metadata.name=${name}` });
    const path = `${collectionPath(of, namespace)}?${query.toString()}`;
    return this.connection.follow(path, onChange, signal).catch(() => undefined);
  }

  /** Closes keep-alive connections. */
  close(): void {
    this.connection.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  private async send<R>(
    method: string,
    of: Resource<KubernetesObject>,
    where: { readonly namespace: string; readonly name?: string },
    more: RequestOptions = {},
  ): Promise<R> {
    const { body, query, contentType = 'application/json', label = where.name ?? '' } = more;
    const operation = `${method.toLowerCase()} ${of.plural} ${where.namespace}/${label}`;
    if (where.name === '') throw new KubernetesError(0, 'Invalid', 'the name is empty', operation);
    const item = where.name === undefined ? '' : `/${encodeURIComponent(where.name)}`;
    const subresource = of.subresource === undefined ? '' : `/${of.subresource}`;
    const search = query === undefined ? '' : `?${query.toString()}`;
    const { timeoutMs = DEFAULT_TIMEOUT_MS, retryForMs = 0, pause } = this.options;
    const request = {
      method,
      path: `${collectionPath(of, where.namespace)}${item}${subresource}${search}`,
      ...(body === undefined ? {} : { body: JSON.stringify(body), contentType }),
      operation,
      timeoutMs,
    };
    const exchange = () => this.connection.exchange(request);
    const response = await withRetry(method, exchange, retryForMs, pause);
    if (!Number.isNaN(response.atMs)) this.serverMs = response.atMs;
    if (response.status < 200 || response.status > 299) {
      throw errorFromResponse(response.status, response.body, operation);
    }
    try {
      return JSON.parse(response.body) as R; // the API server's schema is trusted
    } catch {
      throw new KubernetesError(
        response.status,
        'BadResponse',
        'the response is not JSON',
        operation,
      );
    }
  }
}

interface RequestOptions {
  readonly body?: object;
  readonly query?: URLSearchParams;
  readonly contentType?: string;
  /** The object name for error messages, if the path has none. */
  readonly label?: string;
}

interface Page<T> {
  readonly items?: readonly T[];
  readonly metadata?: { readonly continue?: string };
}

function typed<T extends KubernetesObject>(of: Resource<T>, object: T): T {
  const apiVersion = of.group === '' ? of.version : `${of.group}/${of.version}`;
  return { ...object, apiVersion, kind: of.kind };
}

function namespaceOf(namespace: string | undefined, of: Resource<KubernetesObject>): string {
  if (namespace !== undefined && namespace !== '') return namespace;
  throw new KubernetesError(0, 'Invalid', 'metadata.namespace is missing', `write ${of.plural}`);
}

/** What a controller needs to read and write single objects. */
export type ObjectApi = Pick<KubernetesApi, 'find' | 'create' | 'replace' | 'patch' | 'delete'>;

export type ApplyingApi = ObjectApi & Pick<KubernetesApi, 'apply'>;
