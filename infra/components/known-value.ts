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
