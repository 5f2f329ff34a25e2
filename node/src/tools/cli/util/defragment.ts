// Defragments the database of a stopped member.
import { pathsOf, requireFile, type Tool } from '../../../operations/recovery/offline/world.ts';
import { whileLocked } from '../../../store/server/data-dir/while-locked.ts';
import { Backend } from '../../../store/storage/index.ts';

export async function defragment(utility: Tool, dataDir: string): Promise<void> {
  const paths = pathsOf(dataDir);
  await requireFile(utility, paths.database);
  await whileLocked(utility, paths, async () => {
    const backend = await Backend.open(utility.world, paths.database, { logger: utility.logger });
    try {
      await backend.defragment(true);
    } finally {
      await backend.close();
    }
  });
}
