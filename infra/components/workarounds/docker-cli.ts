// Pulumi's Docker provider stores the daemon's address in the state, and connects to it at every
// refresh. This dynamic resource builds and pushes the image with the docker command instead. It
// follows the user's Docker context without storing it, and needs a daemon only for a new image.
//
// The text of these functions is stored in the state and runs in another process, so they may use
// only each other.
import * as pulumi from '@pulumi/pulumi';

export interface Build {
  /** The image's tag ends in a hash of everything below. */
  readonly image: string;
  readonly context: string;
  readonly platform: string;
  readonly buildArgs: Readonly<Record<string, string>>;
}

export interface Publication extends Build {
  /** Unset for an image that is not pushed. */
  readonly registry?: string;
  readonly username?: string;
  readonly password?: string;
}

const isDenied = (text: string) =>
  /denied|unauthorized|no basic auth|authentication|forbidden/i.test(text);

/** Resolves to stdout, or to the last lines of the error. */
export function run(program: string, args: readonly string[], input = '') {
  const { execFile } = process.getBuiltinModule('node:child_process');
  // Attestations would turn the image into an index.
  const env = { ...process.env, BUILDX_NO_DEFAULT_ATTESTATIONS: '1' };
  return new Promise<{ ok: boolean; text: string }>((resolve) => {
    const child = execFile(program, args, { env, maxBuffer: 1e9 }, (error, stdout, stderr) => {
      const reason = (stderr.trim() || String(error?.message)).split('\n').slice(-15).join('\n');
      resolve({ ok: error === null, text: error === null ? stdout.trim() : reason });
    });
    child.stdin?.on('error', () => undefined).end(input); // it may exit without reading
  });
}

async function daemonArchitecture(image: string): Promise<string> {
  const { ok, text } = await run('docker', ['version', '--format', '{{.Server.Arch}}']);
  if (ok) return text;
  throw new Error(
    `The update needs the new image ${image}, but Docker is not available: ${text}\n` +
      'Start Docker, or check out the deployed commit (pulumi stack output commit). To deploy without Docker, ' +
      'push the image once, and set image.registry and image.digest instead of build.registry.',
  );
}

export async function buildUnlessPresent({
  image,
  context,
  platform,
  buildArgs,
}: Build): Promise<void> {
  const architecture = await daemonArchitecture(image);
  if ((await run('docker', ['image', 'inspect', image])).ok) return;
  const { existsSync, readFileSync } = process.getBuiltinModule('node:fs');
  const read = (name: string) => readFileSync(`${context}/${name}`, 'utf8');
  const values = { ...buildArgs };
  if (existsSync(`${context}/.commit`)) values['REVISION'] = read('.commit'); // see image-context.ts
  const flags = Object.keys(values).map((name) => `--build-arg=${name}=${values[name]}`);
  // Docker without buildx does not set this argument.
  const dockerfile = read('Dockerfile').replace('$BUILDPLATFORM', `linux/${architecture}`);
  const args = ['build', '--file=-', `--platform=${platform}`, `--tag=${image}`, ...flags, context];
  const { ok, text } = await run('docker', args, dockerfile);
  if (!ok) throw new Error(`Cannot build ${image}:\n${text}`);
}

/** Runs `docker pull` or `docker push`, with the given credentials or else the user's. */
async function transfer({ registry = '', username, password }: Publication, args: string[]) {
  if (password === undefined) return run('docker', args);
  const fs = process.getBuiltinModule('node:fs');
  const os = process.getBuiltinModule('node:os');
  const own = process.env['DOCKER_CONFIG'] || `${os.homedir()}/.docker`;
  const directory = fs.mkdtempSync(`${os.tmpdir()}/binnacle-login-`);
  try {
    const server = registry === 'docker.io' ? 'https://index.docker.io/v1/' : registry;
    const auth = Buffer.from(`${username}:${password}`).toString('base64');
    const current = await run('docker', ['context', 'inspect', '--format', '{{.Name}}']);
    const currentContext = current.ok ? current.text : '';
    const config = { currentContext, auths: { [server]: { auth } } };
    fs.writeFileSync(`${directory}/config.json`, JSON.stringify(config));
    fs.symlinkSync(`${own}/contexts`, `${directory}/contexts`);
    return await run('docker', ['--config', directory, ...args]);
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

const digestIn = (output: string) => /digest: (sha256:[0-9a-f]{64})/i.exec(output)?.[1];

async function digestInRegistry(inputs: Publication): Promise<string | undefined> {
  const { image, platform, registry } = inputs;
  const { ok, text } = await transfer(inputs, ['pull', `--platform=${platform}`, image]);
  if (ok && digestIn(text) !== undefined) return digestIn(text);
  // Several registries deny access to a repository that does not exist yet.
  if (!ok && (/not found|(manifest|name) unknown|does not exist/i.test(text) || isDenied(text)))
    return undefined;
  throw new Error(`Cannot check whether the registry ${registry} has ${image}: ${text}`);
}

/**
 * A push never moves a tag: each build has another digest, and other stacks may run the one that is
 * there.
 */
async function pushUnlessPresent(inputs: Publication): Promise<string> {
  const { image, registry, password } = inputs;
  await daemonArchitecture(image);
  const existing = await digestInRegistry(inputs);
  if (existing !== undefined) return existing;
  await buildUnlessPresent(inputs);
  // Another update may have pushed it during the build, or during the push if tags are immutable.
  const meanwhile = await digestInRegistry(inputs);
  if (meanwhile !== undefined) return meanwhile;
  const { ok, text } = await transfer(inputs, ['push', image]);
  const digest = (ok ? digestIn(text) : undefined) ?? (await digestInRegistry(inputs));
  if (digest !== undefined) return digest;
  if (!isDenied(text)) throw new Error(`Cannot push ${image}: ${text}`);
  const fix =
    password === undefined ? `Run \`docker login ${registry}\`` : 'Set username and password';
  throw new Error(
    `The registry ${registry} denied the push of ${image}: ${text}\n${fix} with an account that may push to this repository.`,
  );
}

async function publish(inputs: Publication) {
  const { image, registry } = inputs;
  let reference = image;
  if (registry === undefined) await buildUnlessPresent(inputs);
  else reference = image.replace(/:[^:]+$/, `@${await pushUnlessPresent(inputs)}`);
  const format = '{{index .Config.Labels "org.opencontainers.image.revision"}}';
  const { ok, text } = await run('docker', ['image', 'inspect', '--format', format, image]);
  return { id: image, outs: { image, reference, commit: (ok && text) || 'unknown' } };
}

const publisher = (): pulumi.dynamic.ResourceProvider<
  Publication,
  { readonly image?: string }
> => ({
  create: (inputs) => publish(inputs),
  update: (_id, _olds, news) => publish(news),
  // Credentials can change at every run.
  diff: (_id, olds, news) => Promise.resolve({ changes: olds.image !== news.image }),
});

/**
 * The input from which Pulumi loads a dynamic provider. `pulumi.dynamic.Resource` would create it
 * with the TypeScript compiler and the debugger, which takes seconds in every run.
 */
function providerText(): string {
  const building = [run, daemonArchitecture, buildUnlessPresent];
  const pushing = [isDenied, transfer, digestIn, digestInRegistry, pushUnlessPresent, publish];
  const lines = [...building, ...pushing].map((each) => `const ${each.name} = ${String(each)};`);
  return [...lines, `exports.handler = ${String(publisher)};`].join('\n');
}

export type Args<T> = { readonly [Key in keyof T]: pulumi.Input<NonNullable<T[Key]>> };

export class BuiltImage extends pulumi.CustomResource {
  /** `repository@digest`, or `repository:tag` if it is not pushed. */
  declare readonly reference: pulumi.Output<string>;
  /** The commit that it was first built from. */
  declare readonly commit: pulumi.Output<string>;

  constructor(name: string, args: Args<Publication>, opts: pulumi.CustomResourceOptions) {
    const outputs = { reference: undefined, commit: undefined };
    const inputs = { ...args, ...outputs, __provider: providerText() };
    super('pulumi-nodejs:dynamic/binnacle:Image', name, inputs, opts);
  }
}
