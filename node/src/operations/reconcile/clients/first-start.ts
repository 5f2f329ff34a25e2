// Closes a cluster with declared clients before its members start, so that nobody has access until
// the first pass has enabled authentication.
import type { KitFile } from '../../cluster-config/index.ts';
import { commonNameOf, type Snapshot } from '../../rotation/index.ts';
import type { ObjectApi } from '../../kubernetes/index.ts';
import {
  CLIENT_STATE_FILE,
  awaitingFirstPass,
  parseClientState,
  writeClientState,
} from '../../../store/server-flags/client-state.ts';
import { ensureLogin, ensureSeed } from './passwords.ts';

/**
 * Creates the login first, so that a pod that has the returned entries has the login too.
 * @returns the entries to add to the policy's ConfigMaps
 */
export async function closeUntilFirstPass(
  api: ObjectApi,
  kit: KitFile,
  { policyMaps, observed }: Snapshot,
): Promise<Record<string, string>> {
  if ((kit.clients ?? []).length === 0) return {};
  await ensureLogin(api, kit, await ensureSeed(api, kit), undefined);
  const [text] = [...policyMaps.values()].flatMap((map) => map?.data?.[CLIENT_STATE_FILE] ?? []);
  const state = awaitingFirstPass(parseClientState(text), commonNameOf(observed.leaves.client));
  return { [CLIENT_STATE_FILE]: writeClientState(state) };
}
