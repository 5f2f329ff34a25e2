// Replaces node/src/tools/cli/local-commands.ts in the image, where these commands only explain
// that they are not supported.
import type { Program } from '../../node/src/tools/terminal/commands.ts';
import { boolFlag } from '../../node/src/tools/terminal/flags.ts';

const NAMES = ['up', 'status', 'stop', 'env', 'kubectl', 'static-pods'];
const FLAGS = ['detach', 'status', 'json', 'stop'].map((name) => boolFlag(name, ''));

export const LOCAL: Program = {
  name: 'binnacle',
  summary: '',
  flags: FLAGS,
  commands: NAMES.map((name) => ({
    name,
    summary: 'Not available in the container image',
    run: refuse,
  })),
};

/** The image does not read cluster.yaml. */
export const localBackups = async () => undefined;
export const localFindings = async () => [];

async function refuse(): Promise<void> {
  process.stderr.write(
    'binnacle up, status, stop and env manage a local development cluster and are not available in the image.\n' +
      'Run binnacle kubectl and static-pods from the npm package.\n' +
      'Run a member with its flags (`binnacle --help`), or deploy a cluster with Helm or Pulumi.\n' +
      'To check this cluster, run `binnacle ctl endpoint status --cluster -w table` or `binnacle doctor`.\n',
  );
  process.exitCode = 2;
}
