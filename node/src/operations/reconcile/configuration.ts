// Reads kit.json from its ConfigMap.
import { parseKitFile, type KitFile } from '../cluster-config/index.ts';
import { CONFIG_MAPS, configurationId, type ObjectApi } from '../kubernetes/index.ts';
import { kitConfigMap } from '../kubernetes/object-names.ts';

const KIT_KEY = 'kit.json';

export async function newestKit(api: ObjectApi, mounted: KitFile): Promise<KitFile | undefined> {
  return (await readConfiguration(api, mounted))?.kit;
}

/**
 * Reads the current configuration, if its ConfigMap exists. The mounted file can be a minute
 * behind.
 */
export async function readConfiguration(
  api: ObjectApi,
  mounted: KitFile,
): Promise<{ kit: KitFile; id: string } | undefined> {
  const { namespace } = mounted;
  const name = kitConfigMap(mounted);
  const text = (await api.find(CONFIG_MAPS, { namespace, name }))?.data?.[KIT_KEY];
  if (text === undefined) return undefined;
  const kit = { ...parseKitFile(text, `ConfigMap ${name}, ${KIT_KEY}`), namespace };
  return { kit, id: configurationId(text) };
}
