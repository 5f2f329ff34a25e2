// Backends that tests can reopen: the in-memory fake, and the real one on an in-memory disk.
import { SILENT_LOGGER } from '../../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../../foundation/base/testing/memory-disk.ts';
import { Backend } from '../../backend/index.ts';
import type { KeyValueBackend } from '../key-value-backend.ts';
import { MemoryBackend } from './memory-backend.ts';
import { QUICK_CLOCK } from './quick-clock.ts';

/** Opens the backend. Later calls reopen it with its previous content. */
export type Reopen = () => Promise<KeyValueBackend>;

export function reopenMemory(): Reopen {
  let backend = new MemoryBackend();
  return async () => (backend = backend.copy());
}

export function reopenFile(): Reopen {
  const world = { disk: new MemoryDisk(), clock: QUICK_CLOCK };
  let backend: Backend | undefined;
  return async () => {
    if (backend === undefined) await world.disk.makeDirectory('/member');
    await backend?.close();
    backend = await Backend.open(world, '/member/db', { logger: SILENT_LOGGER, pageBytes: 1024 });
    return backend;
  };
}
