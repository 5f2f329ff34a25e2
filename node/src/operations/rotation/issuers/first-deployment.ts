// Checks a certificate before any cluster uses it, with the rules for `tls.provided`.
import type { KitFile } from '../../cluster-config/index.ts';
import type { StoredLeaf } from '../certificates.ts';
import { problemOf } from '../checks.ts';
import type { Role } from '../names.ts';
import { flawsOf, flawsText, requiredLeaf } from './flaws.ts';

/** Why the reconciler would not deploy it. The text completes "Secret NAME …". */
export async function firstDeploymentProblem(
  kit: KitFile,
  role: Role,
  leaf: StoredLeaf,
  now: Date,
): Promise<string | undefined> {
  const wanted = { ...requiredLeaf(kit, role), commonName: '', subjectNames: [] };
  const problem = problemOf(leaf, wanted, now);
  if (problem !== undefined) return problem;
  const flaws = await flawsOf(kit, role, leaf, now);
  return flaws.every(({ isOptional }) => isOptional) ? undefined : flawsText(flaws);
}
