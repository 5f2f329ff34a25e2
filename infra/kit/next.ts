// Suggests commands to run next.
import { shellWord } from '../../node/src/base/index.ts';
import { managesCa } from '../../node/src/cluster-config/tls.ts';
import { stackFor, type Arguments } from './arguments.ts';
import type { Settings } from './settings.ts';

/** `npm run kit -- COMMAND`, with the target flags of the current invocation. */
export function kitCommand(args: Arguments, command: string): string {
  const { target, engine, isEngineGiven, stack, config } = args;
  const flags = [
    `--target ${target}`,
    ...(engine === 'pulumi' || !isEngineGiven ? [] : [`--engine ${engine}`]),
    ...(stack === stackFor(target, config) ? [] : [`--stack ${stack}`]),
    ...(config === undefined ? [] : [`--config ${shellWord(config)}`]),
  ];
  return `npm run kit -- ${command} ${flags.join(' ')}`;
}

export function nextAfterUp(args: Arguments, { config }: Settings, kubectl: string): string[] {
  const { name, members, backup } = config;
  const more = members < 5 ? (members < 3 ? 3 : 5) : 3;
  return [
    '',
    'The cluster is ready. Next steps:',
    `  ${kitCommand(args, 'status')}`,
    `  ${kubectl} exec ${name}-0 -- binnacle ctl put greeting hello`,
    `  ${kitCommand(args, `scale ${more}`)}`,
    ...(config.tls.mode !== 'plain' && managesCa(config.tls)
      ? [`  ${kitCommand(args, 'rotate')}`]
      : []),
    backup.enabled
      ? `  ${kitCommand(args, 'backup')}`
      : '  backups are disabled; set backup.enabled in the configuration',
  ];
}

export function nextAfterDown(
  args: Arguments,
  { config, build }: Settings,
  kubectl: string,
): string[] {
  const label = `app.kubernetes.io/instance=${config.name}`;
  return [
    '',
    'The data was kept. To start the cluster again:',
    `  ${kitCommand(args, 'up')}`,
    'To delete the data permanently, including backups stored on a volume:',
    `  ${kubectl} delete pvc,configmap,secret -l ${label}`,
    ...(args.target === 'kind' ? [`  kind delete cluster --name ${build.kindCluster}`] : []),
  ];
}
