// Help for the server's flags, which `binnacle --help` prints and the manual's reference repeats.
import { FLAG_SPECS } from '../../store/server-flags/index.ts';
import { exampleLines, section, wrap } from '../terminal/help.ts';
import { commandSections } from './programs.ts';

export const SERVER = {
  usage: 'binnacle [flags]',
  description:
    "Start a Binnacle member. The server accepts etcd's flags.\n\n" +
    'Each flag can also be set through an environment variable, for example --data-dir as ETCD_DATA_DIR. ' +
    'The command line takes precedence over the environment. ' +
    'If --config-file is set, the file replaces both, except for the flags that etcd does not have.',
  examples: [
    {
      caption: 'Start a single-member cluster on localhost',
      line: 'binnacle --data-dir /var/lib/binnacle',
    },
    {
      caption: 'Start one member of a new three-member cluster',
      line: [
        'binnacle --name m1 --data-dir /var/lib/binnacle \\',
        '  --listen-client-urls=http://10.0.0.1:2379 --advertise-client-urls=http://10.0.0.1:2379 \\',
        '  --listen-peer-urls=http://10.0.0.1:2380 --initial-advertise-peer-urls=http://10.0.0.1:2380 \\',
        '  --initial-cluster=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380',
      ].join('\n'),
    },
    {
      caption: 'Read the settings from a file',
      line: 'binnacle --config-file /etc/binnacle/member.yaml',
    },
  ],
  /** Flags that have an effect, by group. */
  groups: Map.groupBy(
    FLAG_SPECS.filter(({ inert }) => inert !== true),
    ({ group }) => group,
  ),
  /** etcd flags that are accepted but have no effect. */
  inertFlags: FLAG_SPECS.filter(({ inert }) => inert === true),
};

export function serverHelp(): string {
  const flags = [...SERVER.groups].map(([title, specs]) =>
    section(
      title,
      specs.flatMap(({ name, fallback, kind, usage }) => [
        `  --${name} '${fallback}' (${kind})`,
        ...wrap(usage, 6),
      ]),
    ),
  );
  return [
    section('Usage', [`  ${SERVER.usage}`, '  binnacle COMMAND [arguments] [flags]']),
    section('Description', wrap(SERVER.description, 2)),
    commandSections(),
    section('Examples', exampleLines(SERVER.examples)),
    ...flags,
  ]
    .join('')
    .slice(0, -1);
}
