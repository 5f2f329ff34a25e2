// Serves the components as a plugin, as for a program in another language, and plays Pulumi's
// engine.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import engineService from '@pulumi/pulumi/proto/engine_grpc_pb.js';
import engine from '@pulumi/pulumi/proto/engine_pb.js';
import providerService from '@pulumi/pulumi/proto/provider_grpc_pb.js';
import provider from '@pulumi/pulumi/proto/provider_pb.js';
import monitorService from '@pulumi/pulumi/proto/resource_grpc_pb.js';
import resource from '@pulumi/pulumi/proto/resource_pb.js';
import { onTestFinished } from 'vitest';

// The SDK's own copy, whose classes it checks messages against.
const load = createRequire(createRequire(import.meta.url).resolve('@pulumi/pulumi'));
const { Empty } = load('google-protobuf/google/protobuf/empty_pb.js') as {
  Empty: new () => object;
};
const { Struct } = load('google-protobuf/google/protobuf/struct_pb.js') as {
  Struct: { fromJavaScript(value: object): never };
};

const PLUGIN = `import { provider } from '@pulumi/pulumi';
import * as components from '../index.ts';
const construct = (name, type, inputs, opts) => {
  const { urn } = new components[type](name, inputs, opts);
  return { urn, state: {} };
};
await provider.main({ construct }, process.argv.slice(1));`;

const responding =
  <Request>(handle: (request: Request) => object | void): grpc.handleUnaryCall<Request, object> =>
  ({ request }, reply) => {
    const response = handle(request) ?? new Empty();
    return response instanceof Error ? reply(response) : reply(null, response);
  };

/** One update, which lasts until the end of the test. */
export async function startUpdate() {
  const seen = { hooks: [] as string[], types: [] as string[], errors: [] as string[] };
  const server = new grpc.Server();
  onTestFinished(() => server.forceShutdown());
  server.addService(monitorService.ResourceMonitorService, {
    supportsFeature: responding(() => new resource.SupportsFeatureResponse().setHassupport(true)),
    registerResourceHook: responding((request: resource.RegisterResourceHookRequest) =>
      seen.hooks.includes(request.getName())
        ? new Error(`resource hook already registered for name ${request.getName()}`)
        : void seen.hooks.push(request.getName()),
    ),
    registerResource: responding((request: resource.RegisterResourceRequest) => {
      seen.types.push(request.getType());
      const urn = `urn:pulumi:s::p::${request.getType()}::${request.getName()}`;
      return new resource.RegisterResourceResponse().setUrn(urn).setObject(request.getObject());
    }),
    registerResourceOutputs: responding(() => undefined),
  });
  server.addService(engineService.EngineService, {
    log: responding((request: engine.LogRequest) => {
      if (request.getSeverity() === engine.LogSeverity.ERROR)
        seen.errors.push(request.getMessage());
    }),
  });
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind('127.0.0.1:0', grpc.ServerCredentials.createInsecure());
  return { ...seen, startPlugin: () => startPlugin(`127.0.0.1:${port}`) };
}

/** @returns a function that previews a component */
async function startPlugin(address: string) {
  const plugin = spawn(process.execPath, ['--input-type=module', '--eval', PLUGIN, address], {
    cwd: import.meta.dirname,
    // The engine sets it for every plugin. The empty PATH hides the machine's docker and kubectl.
    env: { PULUMI_CONFIG: '{}', PATH: '' },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void plugin.kill('SIGKILL'));
  const port = parseInt(String(await once(plugin.stdout, 'data')));
  const insecure = grpc.credentials.createInsecure();
  const client = new providerService.ResourceProviderClient(`127.0.0.1:${port}`, insecure);
  return (type: string, name: string, inputs: object) => {
    const request = new provider.ConstructRequest().setProject('p').setStack('s').setDryrun(true);
    request.setParallel(16).setMonitorendpoint(address);
    request.setType(type).setName(name).setInputs(Struct.fromJavaScript(inputs));
    return new Promise<void>((resolve, reject) => {
      client.construct(request, (error) => (error ? reject(error) : resolve()));
    });
  };
}
