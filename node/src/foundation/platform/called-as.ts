// Works out how the user invoked the program, so that commands suggested in messages work as
// printed.

/** The repository's npm scripts, by the arguments that they stand for. */
const SCRIPTS: ReadonlyMap<string, string> = new Map([
  ['up', 'npm start'],
  ['up --detach', 'npm start -- --detach'],
  ['up --stop', 'npm stop'],
  ['up --status', 'npm run status'],
]);

/**
 * The full command line for `args`. For `up --stop`, this is `npx binnacle up --stop`, `binnacle up
 * --stop` or `npm stop`.
 * @param args the arguments after `binnacle`; if empty, returns just the program
 */
export function commandLineFor(args = '', environment: NodeJS.ProcessEnv = process.env): string {
  const script = isOwnScript(environment) ? SCRIPTS.get(args) : undefined;
  return script ?? `${programIn(environment)} ${args}`.trimEnd();
}

/**
 * True under `npm start` and similar scripts in a clone, but not in a project that depends on
 * Binnacle.
 */
function isOwnScript({ npm_package_name: name, npm_lifecycle_event: event }: NodeJS.ProcessEnv) {
  return name === 'binnacle' && event !== undefined && ['start', 'stop', 'status'].includes(event);
}

/**
 * node/bin/binnacle sets BINNACLE_CALLED_AS. The image has no such wrapper, and `binnacle` is on
 * its PATH.
 */
function programIn(environment: NodeJS.ProcessEnv): string {
  const { BINNACLE_CALLED_AS: path = 'binnacle', npm_config_user_agent: agent = '' } = environment;
  // npx cannot find a package that Yarn installed with Plug'n'Play.
  const runner = /^(?:yarn|pnpm)(?=\/)/.exec(agent)?.[0] ?? 'npx';
  if (path.endsWith('kubectl-binnacle')) return 'kubectl binnacle';
  return /(?:^|\/)(?:node_modules\/\.bin|node\/bin)\/[^/]*$/.test(path)
    ? `${runner} binnacle`
    : 'binnacle';
}
