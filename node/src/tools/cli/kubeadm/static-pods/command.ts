// `binnacle static-pods`.
import { exactly, type Command } from '../../../terminal/commands.ts';
import { textFlag } from '../../../terminal/flags.ts';
import { generate } from '../../../control-plane/static-pods/generate.ts';

export const STATIC_PODS: Command = {
  name: 'static-pods',
  parameters: 'FILE',
  summary: "Generate the backup pod for kubeadm's control plane nodes",
  description:
    "FILE has the same name and backup settings as cluster.yaml and the chart's values. The command writes a static pod manifest, and a script that runs binnacle on a node.",
  examples: ['binnacle static-pods backup.yaml --image registry.example.com/etcd:TAG'],
  flags: [
    textFlag('image', '', 'Image of the pod, usually that of the etcd pod. Required.'),
    textFlag('output', 'static-pods', 'Directory to write the files to.'),
    textFlag('certificates-dir', '/etc/kubernetes/pki', 'The certificatesDir of kubeadm.'),
  ],
  async run(args, flags) {
    const [path = ''] = exactly(args, 'static-pods', 'FILE');
    for (const { file, target } of generate(path, flags))
      process.stdout.write(`wrote ${file}; copy it to ${target} on each control plane node\n`);
  },
};
