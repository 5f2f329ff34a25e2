// Deploys by running the Pulumi CLI on the program in infra/.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Deployment, Engine } from './engine.ts';
import { isInstalled, runVisibly } from '../../node/src/kubectl/kubectl.ts';
import { backendUrl, unlockStack } from './pulumi-login.ts';

const PROGRAM = fileURLToPath(new URL('..', import.meta.url));
const PROJECT = fileURLToPath(new URL('../..', import.meta.url));

const HOW_TO_LOG_IN = [
  '`pulumi login --local` for this machine, or `pulumi login` for a team. Then run the command again.',
  'To deploy without Pulumi, add --engine kubectl, which applies the same objects but keeps no state.',
].join('\n');

export const pulumiEngine: Engine = {
  missing() {
    if (!isInstalled('pulumi'))
      return `Pulumi is not on PATH. Install it (pulumi.com/docs/install or \`brew install pulumi\`) and choose a state backend:\n${HOW_TO_LOG_IN}`;
    return backendUrl() === undefined
      ? `Pulumi is not logged in, or its backend is unreachable (see \`pulumi whoami\`). Choose a state backend:\n${HOW_TO_LOG_IN}`
      : undefined;
  },

  async prepare(file, { stack, target }) {
    await unlockStack(file, target === 'kind');
    await run('npm', ['run', '--silent', 'build:infra']);
    await run('pulumi', ['stack', 'select', '--create', stack, '--cwd', PROGRAM]);
  },

  async preview(deployment, isNew) {
    // The same event log that Pulumi's Automation API reads. The directory is temporary.
    const events = join(dirname(deployment.settingsPath), 'events');
    const flags = [...(isNew ? [] : ['--diff']), '--event-log', events];
    await pulumi(deployment, ['preview', ...flags]);
    return !existsSync(events) || hasChanges(readFileSync(events, 'utf8'));
  },

  async up(deployment) {
    // The plan was already confirmed.
    await pulumi(deployment, ['up', '--yes', '--skip-preview']);
  },

  async previewDown(deployment) {
    await pulumi(deployment, ['destroy', '--preview-only']);
  },

  async down(deployment) {
    await pulumi(deployment, ['destroy', '--yes', '--skip-preview']);
  },
};

/** @param events a preview's event log as JSON lines, whose summary event counts the changes */
export function hasChanges(events: string): boolean {
  const summary = events.split('\n').findLast((line) => line.includes('"summaryEvent"'));
  if (summary === undefined) return true;
  const { summaryEvent } = JSON.parse(summary) as {
    summaryEvent: { resourceChanges?: Record<string, number> };
  };
  const changes = Object.entries(summaryEvent.resourceChanges ?? {});
  return changes.some(([operation, count]) => operation !== 'same' && count > 0);
}

function pulumi({ stack, settingsPath }: Deployment, args: readonly string[]): Promise<void> {
  const where = ['--stack', stack, '--cwd', PROGRAM, '--config-file', settingsPath];
  return run('pulumi', [...args, ...where]);
}

/** Pulumi accepts --event-log only with PULUMI_DEBUG_COMMANDS. */
const run = (program: string, args: readonly string[]): Promise<void> =>
  runVisibly(program, args, {
    cwd: PROJECT,
    env: { ...process.env, PULUMI_DEBUG_COMMANDS: 'true' },
  });
