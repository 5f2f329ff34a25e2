// Reads the outputs of a deployed stack. A StackReference would store the stack's name in the
// state, where a refresh or a destroy fails on it once that stack is renamed or removed.
import * as pulumi from '@pulumi/pulumi';

/**
 * @param stack `ORGANIZATION/PROJECT/STACK`, or a shorter form for the same organization or project
 */
export async function outputsOf(stack: string): Promise<Readonly<Record<string, unknown>>> {
  // Mocks have no other stacks.
  if (pulumi.runtime.getEngine() === undefined) return {};
  const parts = stack.split('/');
  const own = [pulumi.getOrganization(), pulumi.getProject()];
  const name = [...own.slice(0, 3 - parts.length), ...parts].join('/');
  const { outputs } = (await pulumi.runtime.invoke('pulumi:pulumi:readStackOutputs', { name })) as {
    outputs: Record<string, unknown>;
  };
  return outputs;
}
