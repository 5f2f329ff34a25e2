// Using an output makes a resource depend on the output's resources, so Pulumi cascades their
// replacement, and hides the value in a preview. These functions read and delay outputs without
// that.
import * as pulumi from '@pulumi/pulumi';

/**
 * Reads an output without depending on its resources, whose replacement would otherwise cascade.
 * @returns undefined if the value is unknown, as in a preview of a new resource
 */
export async function knownValue<T>(output: pulumi.OutputInstance<T>): Promise<T | undefined> {
  let known: T | undefined;
  // isSecret settles once the callback has run or has been skipped.
  await pulumi.isSecret(output.apply((value) => void (known = value)));
  return known;
}

/**
 * Delays a value until the resources are up to date, without depending on them. A preview does not
 * hide it.
 */
export function after<T>(
  resources: readonly pulumi.CustomResource[],
  value: pulumi.OutputInstance<T>,
): pulumi.Output<T> {
  return value.apply(async (known) => {
    const ids = await Promise.all(resources.map(({ id }) => knownValue(id)));
    // With --continue-on-error, the ID of a failed resource is unknown.
    const hasFailed = !pulumi.runtime.isDryRun() && ids.includes(undefined);
    return hasFailed ? (pulumi.unknown as T) : known;
  });
}

/** Hides a value in the preview that creates `resource`. */
export const unlessNew = async <T>(resource: pulumi.CustomResource, value: T): Promise<T> =>
  (await knownValue(resource.id)) === undefined ? (pulumi.unknown as T) : value;
