// Wraps a disk so that completions run inside the process: not while it is paused, and never after
// it has exited.
import type { Disk, DiskFile } from '../../../node/src/foundation/base/index.ts';
import type { ProcessClock } from '../world/clock.ts';

type Delay = <T>(operation: Promise<T>) => Promise<T>;

export function gatedDisk(disk: Disk, clock: ProcessClock): Disk {
  const gate: Delay = (operation) =>
    new Promise((resolve, reject) => {
      operation.then(
        (value) => clock.enter(() => resolve(value)),
        (error: unknown) =>
          clock.enter(() => reject(error instanceof Error ? error : new Error(String(error)))),
      );
    });
  return {
    open: async (path, mode) => gatedFile(await gate(disk.open(path, mode)), gate),
    exists: (path) => gate(disk.exists(path)),
    list: (path) => gate(disk.list(path)),
    makeDirectory: (path) => gate(disk.makeDirectory(path)),
    rename: (from, to) => gate(disk.rename(from, to)),
    remove: (path) => gate(disk.remove(path)),
    removeDirectory: (path) => gate(disk.removeDirectory(path)),
    isMountPoint: (path) => disk.isMountPoint?.(path) === true,
    syncDirectory: (path) => gate(disk.syncDirectory(path)),
    lock: (path) => gate(disk.lock(path)),
  };
}

function gatedFile(file: DiskFile, gate: Delay): DiskFile {
  return {
    path: file.path,
    size: () => file.size(),
    readAt: (target, position) => file.readAt(target, position),
    readAtAsync: (target, position) => gate(file.readAtAsync(target, position)),
    writeAt: (source, position) => gate(file.writeAt(source, position)),
    writevAt: (sources, position) => gate(file.writevAt(sources, position)),
    truncate: (size) => gate(file.truncate(size)),
    datasync: (mayBlock) => gate(file.datasync(mayBlock)),
    close: () => gate(file.close()),
  };
}
