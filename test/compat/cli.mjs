// cli.mjs OLD MAIN [FILTER]: checks that every released command and flag is still accepted, with
// the same default. Each command gets all its flags plus --help, so the line is parsed but nothing
// runs.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { isKnownBreak } from './known-breaks.mjs';

const [old, main, only = ''] = process.argv.slice(2);
const problems = new Set();
let commands = 0;
let flagCount = 0;
const binnacle = (checkout, args) => [`${checkout}/node_modules/.bin/binnacle`, args, checkout];
const run = ([file, args, cwd]) =>
  new Promise((done) => {
    execFile(file, args, { cwd, timeout: 120_000 }, (error, stdout, stderr) =>
      done({ ok: error === null, text: stdout + stderr }),
    );
  });

/** `  -w, --write-out 'simple'  How …`: a flag without a default takes no value. */
const flagsIn = (help) =>
  [...help.matchAll(/^\s+(?:-(\w), )?--([a-z][a-z0-9-]*)(?: '([^']*)')?/gm)]
    .map(([, short, name, fallback]) => ({ short, name, fallback }))
    .filter(({ name }) => name !== 'help');

async function compare(title, start, words, flags) {
  commands++;
  flagCount += flags.length;
  let left = flags;
  for (;;) {
    const line = left.map(({ name, fallback, given = fallback }) =>
      given === undefined ? `--${name}` : `--${name}=${given}`,
    );
    const { ok, text } = await run(start(main, [...words, ...line, '--help']));
    const unknown = left.find(({ name }) =>
      new RegExp(`(unknown|not defined)[^\\n]* '?--?${name}(?![\\w-])`, 'i').test(text),
    );
    if (!ok && unknown !== undefined) {
      problems.add(`removed: --${unknown.name} of ${title}`);
      left = left.filter((flag) => flag !== unknown);
      continue;
    }
    if (!ok) {
      const reason = text.split('\n').find((line) => /error|binnacle/i.test(line)) ?? text.trim();
      return void problems.add(`rejected: ${title}: ${reason}`);
    }
    const now = new Map(flagsIn(text).map((flag) => [flag.name, flag]));
    for (const { name, short, fallback, given } of left) {
      const is = now.get(name);
      if (is === undefined) continue; // accepted but hidden
      if (given === undefined && is.fallback !== fallback)
        problems.add(`default of --${name} of ${title}: was '${fallback}', is '${is.fallback}'`);
      if (short !== undefined && is.short !== short) problems.add(`removed: -${short} of ${title}`);
    }
    return;
  }
}

const jobs = [];
const add = (title, job) => {
  if (title.includes(only)) jobs.push(job);
};
const isFirst = !existsSync(`${old}/node/src/cli/audit.ts`);
const has = (file) => existsSync(`${old}/node/src/cli/${file}`);
for (const program of [
  'ctl',
  'util',
  'backup',
  ...(isFirst ? [] : ['limits', 'audit']),
  ...(has('migrate.ts') ? ['migrate'] : []),
]) {
  const { text } = await run(binnacle(old, [program, '--help']));
  const listed = text.split('Commands:\n')[1].split('\n\n')[0].split('\n');
  for (const line of listed) {
    if (!/^ {2}[a-z]/.test(line)) continue; // the rest of a description
    const words = [
      program,
      ...line
        .trim()
        .split(/ {2,}| (?=[<[A-Z])/)[0]
        .split(' ')
        .filter((word, at) => at > 0 || word !== program),
    ];
    add(words.join(' '), async () =>
      compare(
        words.join(' '),
        binnacle,
        words,
        flagsIn((await run(binnacle(old, [...words, '--help']))).text),
      ),
    );
  }
}
for (const command of [
  'restore',
  'doctor',
  'recover',
  'reconcile',
  ...(isFirst ? [] : ['top', 'console', 'status', 'stop', 'env', 'kubectl']),
  ...(has('archive.ts') ? ['archive'] : []),
  ...(has('control-plane') || has('kubeadm') ? ['static-pods', 'backup-agent'] : []),
])
  add(command, async () =>
    compare(
      command,
      binnacle,
      [command],
      flagsIn((await run(binnacle(old, [command, '--help']))).text),
    ),
  );
const bare = (names) => names.map((name) => ({ name }));
add('up', () => compare('up', binnacle, ['up'], bare(['detach', 'status', 'json', 'stop'])));
// The server also accepts etcd flags that its help omits.
const specs = ['server-flags', 'config', 'server/config', 'server'].map(
  (at) => `${old}/node/src/${at}/flag-specs.ts`,
);
const { FLAG_SPECS } = await import(pathToFileURL(specs.find(existsSync)));
const server = FLAG_SPECS.filter(({ name }) => !['help', 'version', 'config-file'].includes(name));
add('the server', () =>
  compare(
    'the server',
    binnacle,
    [],
    server.map(({ name, fallback }) => ({ name, fallback })),
  ),
);

const work = async () => {
  while (jobs.length > 0) await jobs.shift()();
};
await Promise.all([work(), work()]);
for (const problem of problems) if (isKnownBreak(old, problem)) problems.delete(problem);
for (const problem of [...problems].sort()) console.log(problem);
if (problems.size === 0) console.log(`${commands} commands, ${flagCount} flags`);
process.exitCode = problems.size > 0 || (only === '' && commands < 20) ? 1 : 0;
