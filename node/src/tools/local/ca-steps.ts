// Runs the planner of CA rotations on the state in pki/rotation.json. The planner decides which CAs
// are trusted and which one signs. Its own leaf certificates are not used, because each local member
// has a certificate in its own name.
import { present } from '../../foundation/base/index.ts';
import {
  defaultKitFile,
  type ClusterConfig,
  type KitFile,
} from '../../operations/cluster-config/index.ts';
import { bundleOf, certificatesOf, type Pair } from '../../foundation/pki/index.ts';
import { observeFile, plan, textOf, withWrite, writeOf } from '../../operations/rotation/index.ts';
import type { CaRotation } from './rotation-file.ts';

/** For programs that have read their files, but have not connected yet. */
const CLIENT_GRACE_MS = 3000;
const STAGES = ['begin-rotation', 'activate-ca', 'end-rotation'];

/** Describes the CA in use to the planner, as its generation 1. The next step replaces it. */
export async function adoptCa(config: ClusterConfig, ca: Pair, links: string, now: Date) {
  const kit = kitFileOf(config, 1);
  const current = { ...ca, certificate: bundleOf(certificatesOf(ca.certificate).slice(0, 1)) };
  const authority = { number: config.tls.caGeneration - 1, generation: 1, current };
  const caCopy = { pair: { certificate: '', key: '' }, links };
  let objects = withWrite({}, kit, { kind: 'authority', authority });
  objects = withWrite(objects, kit, { kind: 'ca-copy', caCopy });
  return present(await advance(kit, { objects, stage: '', ca, links }, now), 'the CA is adopted');
}

/**
 * Call only when every member and declared client has the files of the previous step.
 * @returns undefined if the rotation is complete
 */
export const nextCaStep = (config: ClusterConfig, rotation: CaRotation, now: Date) =>
  advance(kitFileOf(config, 2), rotation, now);

async function advance(kit: KitFile, from: CaRotation, now: Date): Promise<CaRotation | undefined> {
  let { objects, stage } = from;
  for (let changed = false; ; changed = true) {
    const observed = observeFile(objects, kit, now);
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
    objects = withWrite(objects, kit, await writeOf(input, action));
    if ('trust' in action && STAGES.includes(action.kind))
      stage = textOf({ ...action, ending: '' }, kit);
  }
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
