// Rejects an update from a clone that lacks the stack's settings. It would reset them all, and
// could remove members or deploy to another Kubernetes cluster.
import { isDeepStrictEqual } from 'node:util';
import * as pulumi from '@pulumi/pulumi';
import { checkStack, type StackSettings } from './keys.ts';
import { outputsOf } from './outputs.ts';

/** The ID of a stack that has no settings at all. */
const NONE = 'none';

/**
 * @returns the value for the stack output `settingsId`
 * @throws pulumi.RunError
 */
export async function sameSettings(settings: StackSettings): Promise<string> {
  const stack = pulumi.getStack();
  const previous = await outputsOf(stack);
  const id = settings.settingsId || (isEmpty(settings) ? NONE : '');
  // Older stacks, and those whose file was written by hand, have no ID.
  const deployed = String(previous['settingsId'] ?? '');
  if (previous['endpoint'] === undefined || deployed === id || deployed === NONE) return id;
  const accept =
    deployed !== ''
      ? `pulumi config set settingsId ${deployed}`
      : id === NONE
        ? 'pulumi config set --path image.registry localhost'
        : 'pulumi config rm settingsId';
  throw new pulumi.RunError(
    `The stack ${stack} was deployed with another Pulumi.${stack}.yaml, so this update would reset its settings. Nothing was changed.
Copy that file from the clone that deployed it, or fetch the settings of the last successful update: npm run settings ${stack}
To discard the deployed settings and use those here, run: ${accept}`,
  );
}

/** Pulumi.yaml fills in some defaults, so the keys alone do not tell. */
function isEmpty({ cluster, ...settings }: StackSettings): boolean {
  const defaults = checkStack({});
  return (
    'settings' in defaults &&
    cluster.image === undefined &&
    isDeepStrictEqual({ ...settings, cluster: {} }, defaults.settings)
  );
}
