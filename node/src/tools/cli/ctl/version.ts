// version: prints the lines of etcd's tool first, for scripts that parse them.
import { majorMinor } from '../../../foundation/base/versions.ts';
import { BINNACLE_VERSION, ETCD_VERSION } from '../../../store/server-flags/version.ts';
import type { Command } from '../../terminal/commands.ts';
import { print } from './format.ts';

export function versionCommand(tool: 'etcdctl' | 'etcdutl', program: string): Command {
  return {
    name: 'version',
    summary: `Print the compatible ${tool} version and the Binnacle version`,
    examples: [`${program} version`],
    run: () => {
      const api = majorMinor(ETCD_VERSION);
      print(
        `${tool} version: ${ETCD_VERSION}\nAPI version: ${api}\nBinnacle version: ${BINNACLE_VERSION}\n`,
      );
      return Promise.resolve();
    },
  };
}
