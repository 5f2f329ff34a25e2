// Runs the reconciler's CA rotation on objects in memory instead of Kubernetes. The planner decides
// which CAs are trusted and which one signs. Its own leaf certificates are not used, because each
// local member has a certificate in its own name.
import { present } from '../base/index.ts';
import type { ClusterConfig, KitFile } from '../cluster-config/index.ts';
import { defaultKitFile } from '../cluster-config/kit-file.ts';
import { bundleOf, certificatesOf, type Pair } from '../pki/index.ts';
import type { KubernetesObject, ObjectApi } from '../kubernetes/index.ts';
import {
  act,
  base64,
  writeAuthority,
  textOf,
  authoritySecret,
  caCopySecret,
  LINKS_KEY,
  observe,
  plan,
} from '../rotation/index.ts';
import type { CaRotation } from './rotation-file.ts';

/** For programs that have read their files, but have not connected yet. */
const CLIENT_GRACE_MS = 3000;
const STAGES = ['begin-rotation', 'activate-ca', 'end-rotation'];

/** Describes the CA in use to the planner, as its generation 1. The next step replaces it. */
export async function adoptCa(config: ClusterConfig, ca: Pair, links: string, now: Date) {
  const kit = kitFileOf(config, 1);
  const current = { ...ca, certificate: bundleOf(certificatesOf(ca.certificate).slice(0, 1)) };
  const secret = (name: string, texts: Record<string, string>) => ({
    [name]: JSON.stringify({ metadata: { name }, data: base64(texts) }),
  });
  const number = config.tls.caGeneration - 1;
  const objects = {
    ...secret(authoritySecret(kit), writeAuthority({ number, generation: 1, current })),
    ...secret(caCopySecret(kit), { [LINKS_KEY]: links }),
  };
  return present(await advance(kit, { objects, stage: '', ca, links }, now), 'the CA is adopted');
}

/**
 * Call only when every member and declared client has the files of the previous step.
 * @returns undefined if the rotation is complete
 */
export const nextCaStep = (config: ClusterConfig, rotation: CaRotation, now: Date) =>
  advance(kitFileOf(config, 2), rotation, now);

async function advance(kit: KitFile, from: CaRotation, now: Date): Promise<CaRotation | undefined> {
  const objects = { ...from.objects };
  const api = apiOver(objects);
  let { stage } = from;
  for (let changed = false; ; changed = true) {
    const snapshot = await observe(api, kit, now);
    const { observed } = snapshot;
    const input = { kit, observed, now, changed, clientGraceMs: CLIENT_GRACE_MS };
    const { action, gate, notBefore = now } = plan(input);
    if ((changed && gate !== undefined) || notBefore > now) {
      const { certificate, key } = present(observed.authority, 'the CA is stored').current;
      const { bundle, links = '' } = present(observed.leaves.server, 'the bundle is stored');
      // Every version takes the first certificate in ca.crt as the one that belongs to ca.key.
      const ca = { certificate: bundleOf(certificatesOf(certificate + bundle)), key };
      return { objects, stage, ca, links };
    }
    if (action.kind === 'done') return undefined;
    await act({ api, kit, snapshot, now }, action);
    if ('trust' in action && STAGES.includes(action.kind))
      stage = textOf({ ...action, ending: '' }, kit);
  }
}

function apiOver(objects: Record<string, string>): ObjectApi {
  const put = async <T extends KubernetesObject>(_: unknown, object: T): Promise<T> => {
    objects[object.metadata.name ?? ''] = JSON.stringify(object);
    return object;
  };
  const unused = () => Promise.reject(new Error('the built-in CA only reads and writes objects'));
  return {
    find: async (_, { name }) => JSON.parse(objects[name] ?? 'null') ?? undefined,
    create: put,
    replace: put,
    patch: unused,
    delete: unused,
  };
}

function kitFileOf({ name, members, tls }: ClusterConfig, caGeneration: number): KitFile {
  const kit = defaultKitFile(name, 'local');
  return {
    ...kit,
    clusterDomain: 'local',
    members,
    tls: {
      ...kit.tls,
      caGeneration,
      caLifetimeDays: tls.caLifetimeDays,
      certificateLifetimeDays: tls.certificateLifetimeDays,
      // The supervisor waits for the clients between the steps.
      oldCaIdleMinutes: 0,
      rotateInBackground: false,
      serverSecret: `${name}-server`,
      peerSecret: `${name}-peer`,
      clientSecret: `${name}-client`,
    },
  };
}
