// Replaces node/src/tools/cli/ctl-command.ts in the bundle, and runs its CommonJS file. Node's
// compile cache has only the functions that loading a file compiles. This one has those of a whole
// run.
const { subscribe } = process.getBuiltinModule('node:diagnostics_channel');
const fs = process.getBuiltinModule('node:fs');
const { createRequire, getCompileCacheDir } = process.getBuiltinModule('node:module');
const { Script } = process.getBuiltinModule('node:vm');

/** CTL_PROGRAM of bundle.ts. */
const FILE = `${import.meta.dirname}/binnacle-ctl.cjs`;
/** Few commands use these, so they are loaded at their first use. */
const RARELY_USED =
  /^(node:)?(child_process|dns|dns\/promises|perf_hooks|readline\/promises|zlib)$/;

type Ctl = typeof import('../node/src/tools/cli/ctl-command.ts');
const load = createRequire(FILE);

function requireLazily(name: string): unknown {
  if (!RARELY_USED.test(name)) return load(name);
  return new Proxy({}, { get: (_, key) => Reflect.get(load(name) as object, key) as unknown });
}

/** V8 compares only the length of the source, so the name identifies the file. */
function cachePath(): string | undefined {
  const directory = getCompileCacheDir();
  const { ino, ctimeMs } = fs.statSync(FILE);
  return directory && `${directory}/ctl-${ino}-${ctimeMs}`;
}

/** A run that connects and succeeds has compiled nearly all that the next one needs. */
function saveAfterRun(script: InstanceType<typeof Script>, path: string): void {
  let hasConnected = false;
  subscribe('net.client.socket', () => (hasConnected = true));
  process.once('exit', (code) => {
    if (code !== 0 || !hasConnected) return;
    const partial = `${path}.${process.pid}`;
    try {
      fs.writeFileSync(partial, script.createCachedData(), { flush: true });
      fs.renameSync(partial, path);
    } catch {
      // Without the cache, commands only start more slowly.
    }
  });
}

function readIfPossible(path: string): Buffer | undefined {
  try {
    return fs.readFileSync(path);
  } catch {
    return undefined;
  }
}

export const runCtl: Ctl['runCtl'] = (argv, name) => loadCtl().runCtl(argv, name);

export function loadCtl(): Ctl {
  const path = cachePath();
  const cachedData = path === undefined ? undefined : readIfPossible(path);
  const source = `(function (module, require) {${fs.readFileSync(FILE, 'latin1')}\n})`;
  const script = new Script(source, { filename: FILE, cachedData });
  if (path !== undefined && script.cachedDataRejected !== false) saveAfterRun(script, path);
  const module = { exports: {} as Ctl }; // the file replaces it
  (script.runInThisContext() as (...args: unknown[]) => void)(module, requireLazily);
  return module.exports;
}
