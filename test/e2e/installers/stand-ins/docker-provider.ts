// A stand-in for Pulumi's Docker provider, for machines that cannot download it. It runs the build
// and the push that a docker.Image describes, on the real Docker engine. Like the real one, it
// connects whenever it is configured, prefers the host in the state to DOCKER_HOST, ignores Docker
// contexts, and rebuilds and moves the tag when a name, mode or content in the context changes.
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import grpc from '@grpc/grpc-js';
import plugin from '@pulumi/pulumi/proto/plugin_pb.js';
import service from '@pulumi/pulumi/proto/provider_grpc_pb.js';
import rpc from '@pulumi/pulumi/proto/provider_pb.js';

interface Image {
  readonly imageName: string;
  readonly skipPush: boolean;
  readonly registry?: Record<'server' | 'username' | 'password', string>;
  readonly build: Record<'context' | 'dockerfile' | 'platform', string> & {
    readonly args: Record<string, string>;
  };
}

type Struct = ReturnType<rpc.CheckRequest['getNews']>;

const imageIn = (inputs: Struct) => inputs!.toJavaScript() as unknown as Image;
/** The SDK does not export the class. */
const structLike = (other: Struct, value: object): Struct =>
  (other!.constructor as unknown as { fromJavaScript(value: object): Struct }).fromJavaScript(
    value,
  );

let host = process.env['DOCKER_HOST'] || 'unix:///var/run/docker.sock';

/** @throws Error with the daemon's words only */
function docker(...args: string[]): string {
  const env = { ...process.env, DOCKER_BUILDKIT: '1', DOCKER_HOST: host };
  const { status, stdout, stderr } = spawnSync('docker', args, { env, encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr.trim().split('\n').at(-1));
  return stdout.trim();
}

function push({ imageName, registry }: Image): string {
  if (registry === undefined) return docker('push', imageName);
  const directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-login-'));
  try {
    const auths = {
      [registry.server]: { auth: btoa(`${registry.username}:${registry.password}`) },
    };
    fs.writeFileSync(join(directory, 'config.json'), JSON.stringify({ auths }));
    return docker('--config', directory, 'push', imageName);
  } finally {
    fs.rmSync(directory, { recursive: true });
  }
}

function publish(inputs: Struct): Struct {
  const image = imageIn(inputs);
  const { imageName, skipPush, build } = image;
  const id = docker(
    ...['build', '--quiet', '--tag', imageName, '--file', build.dockerfile],
    ...Object.entries(build.args).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...['--platform', build.platform, build.context],
  );
  const pushed = () => imageName.replace(/:[^:]+$/, `@${/digest: (\S+)/.exec(push(image))?.[1]}`);
  return structLike(inputs, { imageName, repoDigest: skipPush ? id : pushed() });
}

/** The engine then compares the inputs. */
function withContextDigest(inputs: Struct): Struct {
  const image = imageIn(inputs);
  const hash = createHash('sha256');
  for (const name of fs
    .readdirSync(image.build.context, { recursive: true, encoding: 'utf8' })
    .sort()) {
    const path = join(image.build.context, name);
    const entry = fs.lstatSync(path);
    hash.update(`${name} ${entry.mode}\n`);
    if (entry.isSymbolicLink()) hash.update(fs.readlinkSync(path));
    if (entry.isFile()) hash.update(fs.readFileSync(path));
  }
  const build = { ...image.build, contextDigest: hash.digest('hex') };
  return structLike(inputs, { ...image, build });
}

const handler =
  <Request>(respond: (request: Request) => object): grpc.handleUnaryCall<Request, object> =>
  ({ request }, reply) => {
    try {
      reply(null, respond(request));
    } catch (error) {
      reply(error as Error);
    }
  };

const server = new grpc.Server();
server.addService(service.ResourceProviderService, {
  getPluginInfo: handler(() => new plugin.PluginInfo().setVersion('5.2.0')),
  configure: handler((request: rpc.ConfigureRequest) => {
    host = request.getVariablesMap().get('docker:config:host') ?? host;
    try {
      docker('version');
    } catch {
      throw new Error('failed to connect to any docker daemon');
    }
    return new rpc.ConfigureResponse();
  }),
  check: handler((request: rpc.CheckRequest) =>
    new rpc.CheckResponse().setInputs(withContextDigest(request.getNews())),
  ),
  diff: handler(() => new rpc.DiffResponse()),
  create: handler((request: rpc.CreateRequest) =>
    new rpc.CreateResponse().setId('image').setProperties(publish(request.getProperties())),
  ),
  update: handler((request: rpc.UpdateRequest) =>
    new rpc.UpdateResponse().setProperties(publish(request.getNews())),
  ),
  read: handler((request: rpc.ReadRequest) =>
    new rpc.ReadResponse()
      .setId(request.getId())
      .setProperties(request.getProperties())
      .setInputs(request.getInputs()),
  ),
  // The response is google.protobuf.Empty.
  delete: (_: unknown, reply: grpc.sendUnaryData<object>) =>
    reply(null, service.ResourceProviderService.delete.responseDeserialize(Buffer.alloc(0))),
});
server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (_, port) =>
  process.stdout.write(`${port}\n`),
);
