// What a restore bypasses by writing behind kube-apiserver: restored objects may depend on objects
// that are gone, or claim what has been given to others since.
import { bytesFromLatin1, latin1FromBytes, printable } from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import { pastValue, type KeyDifference, type PastState } from './difference.ts';
import { fieldValues, isEncrypted, metadataOf } from './kubernetes-objects.ts';
import { kubernetesRoot, type KeySelection } from './selection.ts';

const SERVICES = 'services/specs/';
const CLAIMS = 'persistentvolumeclaims/';
const DELETED_AGAIN = 'Kubernetes will delete it again';
const DELETED_MEANWHILE = 'Kubernetes may delete the restored objects';
const MISROUTED = 'traffic may reach the wrong one';

/** Keys are relative to `root`. */
interface Objects {
  readonly root: string;
  readonly written: ReadonlySet<string>;
  readonly past: (key: string) => Uint8Array | undefined;
  /** The value after the restore. */
  readonly after: (key: string) => Promise<Uint8Array | undefined>;
}

/** @param writes the keys that the restore will write or delete */
export async function kubernetesWarnings(
  state: PastState,
  client: Client,
  selection: KeySelection,
  writes: readonly KeyDifference[],
): Promise<string[]> {
  const root = kubernetesRoot(selection);
  const inRoot = writes.filter(({ key }) => key.startsWith(root));
  const written = new Set(inRoot.map(({ key }) => key.slice(root.length)));
  const past = (key: string) => pastValue(state, root + key)?.value;
  const now = async (key: string) => (await client.get(bytesFromLatin1(root + key)))?.value;
  const after = async (key: string) => (written.has(key) ? past(key) : now(key));
  const objects = { root, written, past, after };
  const warnings: string[] = [];
  const isTerminating = (value?: Uint8Array) => value && metadataOf(value)?.isTerminating;
  for (const name of selection.namespaces) {
    if (isTerminating(past(`namespaces/${name}`)))
      warnings.push(
        `namespace ${name} was already being deleted at that point, so ${DELETED_AGAIN}. Choose an earlier point`,
      );
    if (isTerminating(await now(`namespaces/${name}`)))
      warnings.push(
        `namespace ${name} is still being deleted, so ${DELETED_MEANWHILE}. Wait until it is gone`,
      );
  }
  if (
    [SERVICES, CLAIMS].some((kind) =>
      restored(objects, kind).some(([, value]) => isEncrypted(value)),
    )
  )
    warnings.push(
      'Services or claims are encrypted at rest, so their addresses and volumes were not checked',
    );
  for (const check of [volumes(objects), definitions(objects), addresses(objects, client)])
    for await (const warning of check) warnings.push(warning);
  return warnings.map((warning) => printable(warning));
}

/** @throws Error if the restored objects would be lost again, or would disturb others */
export function rejectHarmful(warnings: readonly string[]): void {
  const harms = [DELETED_AGAIN, DELETED_MEANWHILE, MISROUTED];
  const harmful = warnings.find((warning) => harms.some((harm) => warning.includes(harm)));
  if (harmful !== undefined)
    throw new Error(`nothing was restored: ${harmful}. To restore anyway, add --force`);
}

/** NAMESPACE/NAME and the value of each restored object of one kind. */
function restored({ written, past }: Objects, kind: string): [string, Uint8Array][] {
  return [...written].flatMap<[string, Uint8Array]>((key) => {
    const value = key.startsWith(kind) ? past(key) : undefined;
    return value === undefined ? [] : [[key.slice(kind.length), value]];
  });
}

async function* volumes(objects: Objects): AsyncGenerator<string> {
  for (const [claim, value] of restored(objects, CLAIMS)) {
    const [name] = fieldValues(value, { spec: 2, volumeName: 3 });
    if (name === undefined) continue;
    const volume = await objects.after(`persistentvolumes/${name}`);
    const [holder] = volume ? fieldValues(volume, { spec: 2, claimRef: 4, uid: 4 }) : [];
    const subject = `the claim ${claim} will be Lost, because its volume ${name}`;
    if (volume === undefined)
      yield `${subject} was deleted. If the storage still exists, add --prefix ${objects.root}persistentvolumes/${name}. Otherwise, recreate the claim afterwards`;
    else if (holder !== undefined && holder !== metadataOf(value)?.uid)
      yield `${subject} is bound to another claim. Recreate the claim afterwards`;
  }
}

async function* definitions({ root, written, past, after }: Objects): AsyncGenerator<string> {
  for (const name of new Set([...written].map((key) => key.split('/', 2).reverse().join('.')))) {
    const key = `apiextensions.k8s.io/customresourcedefinitions/${name}`;
    if (past(key) !== undefined && (await after(key)) === undefined)
      yield `the CustomResourceDefinition ${name} was deleted, so its objects will not be served. Add --prefix ${root}${key}`;
  }
}

async function* addresses(objects: Objects, client: Client): AsyncGenerator<string> {
  const wanted = new Map<string, string>();
  for (const [name, value] of restored(objects, SERVICES))
    for (const allocation of allocationsOf(value)) wanted.set(allocation, name);
  if (wanted.size === 0) return;
  const prefix = objects.root + SERVICES;
  for await (const { key, value } of client.getAll(bytesFromLatin1(prefix), { prefix: true })) {
    const other = latin1FromBytes(key).slice(prefix.length);
    if (objects.written.has(SERVICES + other)) continue;
    for (const taken of allocationsOf(value).filter((one) => wanted.has(one)))
      yield `the ${taken} of the Service ${wanted.get(taken)} now belongs to ${other}, so ${MISROUTED}. Delete ${other} first, or recreate one of them afterwards`;
  }
}

function allocationsOf(service: Uint8Array): string[] {
  const inSpec = (path: Record<string, number>) => fieldValues(service, { spec: 2, ...path });
  const ips = [...inSpec({ clusterIP: 3 }), ...inSpec({ clusterIPs: 18 })].filter(
    (ip) => ip !== 'None',
  );
  const ports = [...inSpec({ ports: 1, nodePort: 5 }), ...inSpec({ healthCheckNodePort: 12 })];
  return [
    ...new Set([
      ...ips.map((ip) => `cluster IP ${ip}`),
      ...ports.map((port) => `node port ${port}`),
    ]),
  ];
}
