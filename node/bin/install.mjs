// Installs a clone's locked dependencies if they are missing: those of `npm start`, or with --dev
// those of `npm test`. It is JavaScript because it runs on the machine's Node.js.
//
// `npm ci` deletes node_modules first, so it runs in a staging directory, and complete packages are
// renamed into place.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import process from 'node:process';
import { setInterval } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';

/**
 * @typedef {'dependencies' | 'devDependencies' | 'optionalDependencies'} Group
 * @typedef {{ version?: string, dev?: boolean, optional?: boolean, os?: string, cpu?: string }} Facts
 * @typedef {Record<string, Facts & Partial<Record<Group, object>>>} Packages
 */

const LOCKED = 'package-lock.json';
/** npm writes it last, so it lists only complete packages. */
const INSTALLED = 'node_modules/.package-lock.json';
const UNPREPARED = 'node_modules/.unprepared';
const STAGING = `node_modules/.staging-${process.pid}`;
const HEARTBEAT_TIMEOUT_MS = 30_000;

// The published package is a bundle, and has no lock file.
if (!fs.existsSync(LOCKED)) process.exit();

const needsDev = process.argv.includes('--dev');
const locked = packagesOf(LOCKED);

/** @param {string} line */
const report = (line) => process.stderr.write(`binnacle: ${line}\n`);
/** @param {string} path */
const isPresent = (path) => fs.existsSync(join(path, 'package.json'));
/** @param {string} path */
const remove = (path) => fs.rmSync(path, { recursive: true, force: true, maxRetries: 3 });
/** @param {object} dependencies */
const pathsOf = (dependencies = {}) =>
  Object.keys(dependencies).map((name) => `node_modules/${name}`);

/** @param {string} file @returns {Packages} */
function packagesOf(file) {
  try {
    /** @type {unknown} */
    const content = JSON.parse(fs.readFileSync(file, 'utf8'));
    return /** @type {{ packages: Packages }} */ (content).packages;
  } catch {
    return {};
  }
}

/** Other versions of libraries usually work, so they do not count as missing. */
function isMissing(installed = packagesOf(INSTALLED)) {
  const required = [
    ...pathsOf(locked['node']?.dependencies),
    ...pathsOf(needsDev ? locked['']?.devDependencies : {}),
    ...Object.keys(installed).filter(isUsed),
  ];
  return (
    lacksRuntime(installed) || required.some((path) => !(path in installed && isPresent(path)))
  );
}

/** Another version of Node.js may lack a security release. @param {Packages} installed */
function lacksRuntime(installed) {
  if ((process.env['BINNACLE_NODE'] || 'pinned') !== 'pinned') return false;
  return pathsOf(locked['node']?.optionalDependencies).some((path) => {
    const { version, os = process.platform, cpu = process.arch } = locked[path] ?? {};
    const isCurrent = isPresent(path) && installed[path]?.version === version;
    return os === process.platform && cpu === process.arch && !isCurrent;
  });
}

/** @param {string} path */
function isUsed(path) {
  const entry = locked[path];
  return entry !== undefined && !entry.optional && (needsDev || !entry.dev);
}

/** @param {string} command @param {string[]} args */
async function run(command, args, cwd = '.') {
  // In a script, `node` is Binnacle's own, which may be missing.
  const env = { ...process.env, PATH: `${process.env['PATH']}`.replace(/[^:]*\/\.bin:/g, '') };
  const child = spawn(command, args, { cwd, env, stdio: ['ignore', 'ignore', 'inherit'] });
  await once(child, 'exit');
  if (child.exitCode !== 0) throw new Error(`'${[command, ...args.slice(0, 1)].join(' ')}' failed`);
}

/** Process IDs are reused, so the owner must also keep touching it. @param {string} staging */
function isActive(staging) {
  try {
    process.kill(Number(staging.split('-').at(-1)), 0);
    return Date.now() - fs.statSync(staging).mtimeMs < HEARTBEAT_TIMEOUT_MS;
  } catch {
    return false;
  }
}

/** Each process creates its directory before it looks for others, so at most one proceeds. */
async function lock() {
  for (;;) {
    fs.mkdirSync(STAGING, { recursive: true });
    const others = fs
      .readdirSync('node_modules')
      .map((name) => `node_modules/${name}`)
      .filter((path) => path.includes('/.staging-') && path !== STAGING);
    if (!others.some(isActive)) {
      setInterval(() => fs.utimes(STAGING, new Date(), new Date(), () => undefined), 1000).unref();
      return others.forEach(discard);
    }
    remove(STAGING);
    await sleep(100 + Math.random() * 400);
  }
}

/** Unlike a recursive delete, this is atomic. @param {string} path */
function discard(path) {
  if (fs.existsSync(path)) fs.renameSync(path, join(fs.mkdtempSync(`${STAGING}/old-`), 'old'));
}

/** @param {string} path */
function adopt(path) {
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.renameSync(join(STAGING, path), path);
}

async function install() {
  const before = packagesOf(INSTALLED);
  for (const path of ['package.json', LOCKED, '.npmrc', 'node/package.json', 'node/bin'])
    if (fs.existsSync(path)) fs.cpSync(path, join(STAGING, path), { recursive: true });
  const flags = ['--ignore-scripts', '--no-audit', '--include=optional', '--loglevel=error'];
  if (needsDev || Object.values(before).some(({ dev }) => dev)) flags.push('--include=dev');
  else if (Object.keys(before).length > 0) flags.push('--omit=dev');
  await run('npm', ['ci', ...flags], STAGING);

  const after = packagesOf(join(STAGING, INSTALLED));
  const changed = Object.keys({ ...before, ...after })
    .filter(
      (path) => !before[path] || before[path].version !== after[path]?.version || !isPresent(path),
    )
    .map((path) => path.replace(/\/node_modules\/.*/, ''))
    .filter((path) => path.startsWith('node_modules/') && path in after);
  fs.writeFileSync(UNPREPARED, '');
  for (const name of fs.readdirSync(join(STAGING, 'node_modules/.bin')))
    adopt(`node_modules/.bin/${name}`);
  for (const path of new Set(changed)) {
    discard(path);
    adopt(path);
  }
  adopt(INSTALLED);
}

if (isMissing() || fs.existsSync(UNPREPARED)) {
  report('installing the dependencies from package-lock.json');
  try {
    await lock();
    if (isMissing()) await install();
    if (fs.existsSync(UNPREPARED)) await run('images/npm/prepare.sh', []);
    remove(UNPREPARED);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    report(`cannot install the dependencies: ${reason}. Fix the cause, and run the command again`);
    // What is there may still work, for example if another tool installed it.
    if (isMissing(locked)) process.exitCode = 1;
  }
  remove(STAGING);
} else {
  const isOutdated = Object.entries(packagesOf(INSTALLED)).some(
    ([path, { version }]) => path in locked && locked[path]?.version !== version,
  );
  if (isOutdated) report("node_modules differs from package-lock.json: run 'npm ci' to update it");
}
