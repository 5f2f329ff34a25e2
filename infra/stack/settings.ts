// Reads the configuration of the current Pulumi stack.
import * as pulumi from '@pulumi/pulumi';
import { checkStack, stackValue, type StackSettings } from './keys.ts';
import { contextProblem } from '../components/workarounds/kubeconfig.ts';

/** @throws pulumi.RunError listing every unknown or invalid key */
export function readSettings(): StackSettings {
  const prefix = `${pulumi.getProject()}:`;
  const values = Object.entries(pulumi.runtime.allConfig())
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, written]) => {
      const name = key.slice(prefix.length);
      return [name, stackValue(name, written)] as const;
    });
  const checked = checkStack(Object.fromEntries(values));
  if ('problems' in checked)
    throw new pulumi.RunError(
      checked.problems.map(({ at, message }) => `${prefix}${at.join('.')}: ${message}`).join('\n'),
    );
  const { settings } = checked;
  const problem = contextProblem(settings.context, process.env);
  if (problem !== undefined) throw new pulumi.RunError(`${prefix}context: ${problem}`);
  return settings;
}
