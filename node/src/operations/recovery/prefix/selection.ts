// Which keys a partial restore or a change listing covers. Keys are latin1 strings here, one
// character per byte.
import { latin1FromBytes, prefixEnd, utf8FromText } from '../../../foundation/base/index.ts';

export interface KeySelection {
  readonly prefixes: readonly string[];
  /** Kubernetes namespaces: the Namespace object and all objects in it. */
  readonly namespaces: readonly string[];
  /** kube-apiserver's --etcd-prefix. */
  readonly kubernetesPrefix: string;
}

/** The keys in [from, to), as etcd's API takes them: `to` is `\0` for no upper bound. */
export interface SelectedRange {
  readonly from: string;
  readonly to: string;
}

/** Returns the first existing key of a range. */
export type FirstKey = (range: SelectedRange) => Promise<string | undefined>;

const UNBOUNDED = '\0';

const latin1 = (text: string): string => latin1FromBytes(utf8FromText(text));

/** `/registry/`, as a latin1 string. */
export function kubernetesRoot({ kubernetesPrefix }: KeySelection): string {
  // kube-apiserver adds both slashes where they are missing.
  return latin1(`/${kubernetesPrefix}/`.replace(/\/+/g, '/'));
}

export function namespaceKeys(selection: KeySelection): string[] {
  return selection.namespaces.map((name) => `${kubernetesRoot(selection)}namespaces/${name}`);
}

/** Returns a test for membership in the selection. An empty selection matches every key. */
export function matcherOf(selection: KeySelection): (key: string) => boolean {
  const { namespaces } = selection;
  const prefixes = selection.prefixes.map(latin1);
  if (prefixes.length + namespaces.length === 0) return () => true;
  const root = kubernetesRoot(selection);
  const namespaceObjects = namespaceKeys(selection);
  return (key) => {
    if (prefixes.some((prefix) => key.startsWith(prefix))) return true;
    if (namespaceObjects.includes(key)) return true;
    const resource = namespaces.length === 0 ? undefined : resourcePrefix(key, root);
    return resource !== undefined && namespaces.some((one) => key.startsWith(`${resource}${one}/`));
  };
}

/**
 * The selection as sorted, disjoint ranges. Resource types are discovered in each of `stores`. An
 * empty selection has every key.
 */
export async function rangesOf(
  selection: KeySelection,
  stores: readonly FirstKey[],
): Promise<SelectedRange[]> {
  const prefixes = selection.prefixes.map(latin1);
  if (prefixes.length + selection.namespaces.length === 0) return [{ from: '\0', to: UNBOUNDED }];
  for (const firstKey of selection.namespaces.length === 0 ? [] : stores)
    for (const resource of await resourcePrefixes(kubernetesRoot(selection), firstKey))
      prefixes.push(...selection.namespaces.map((name) => `${resource}${name}/`));
  const outermost: string[] = [];
  const isCovered = (key: string): boolean => outermost.some((prefix) => key.startsWith(prefix));
  for (const prefix of prefixes.sort()) if (!isCovered(prefix)) outermost.push(prefix);
  const singleKeys = [...new Set(namespaceKeys(selection))].filter((key) => !isCovered(key));
  return [
    ...outermost.map(prefixRange),
    ...singleKeys.map((key) => ({ from: key, to: `${key}\0` })),
  ].sort((a, b) => (a.from < b.from ? -1 : 1));
}

function prefixRange(prefix: string): SelectedRange {
  return { from: prefix, to: prefixEnd(prefix) || UNBOUNDED };
}

/** Reads one key of each resource type, and skips the rest. */
async function resourcePrefixes(root: string, firstKey: FirstKey): Promise<string[]> {
  const found: string[] = [];
  const { to } = prefixRange(root);
  for (let key = await firstKey({ from: root, to }); key !== undefined;) {
    const resource = resourcePrefix(key, root);
    if (resource !== undefined) found.push(resource);
    key = await firstKey({ from: resource === undefined ? `${key}\0` : prefixEnd(resource), to });
  }
  return found;
}

/**
 * The part of an object's key before its namespace: `/registry/pods/`, `/registry/services/specs/`,
 * or `/registry/example.com/widgets/` for a custom resource, whose group always contains a dot.
 */
function resourcePrefix(key: string, root: string): string | undefined {
  if (!key.startsWith(root)) return undefined;
  const segments = key.slice(root.length).split('/');
  const [first = ''] = segments;
  const length = first === 'services' || first.includes('.') ? 2 : 1;
  return segments.length > length ? `${root}${segments.slice(0, length).join('/')}/` : undefined;
}
