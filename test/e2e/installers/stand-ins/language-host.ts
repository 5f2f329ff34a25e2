// A stand-in for pulumi-language-nodejs, which a Pulumi that is built from its Go module lacks.
// Like the real one, it starts the SDK's own runner with the `node` on PATH.
import { spawn } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import grpc from '@grpc/grpc-js';
import service from '@pulumi/pulumi/proto/language_grpc_pb.js';
import language from '@pulumi/pulumi/proto/language_pb.js';
import plugin from '@pulumi/pulumi/proto/plugin_pb.js';

/** The runner has already reported the error. */
const EXIT_REPORTED = 32;

const run: grpc.handleUnaryCall<language.RunRequest, language.RunResponse> = (
  { request },
  reply,
) => {
  const cwd = request.getPwd();
  const args = [
    createRequire(join(cwd, 'index.js')).resolve('@pulumi/pulumi/cmd/run'),
    ...['--monitor', request.getMonitorAddress(), '--engine', process.argv.at(-1)!],
    ...['--organization', request.getOrganization()],
    ...['--project', request.getProject(), '--stack', request.getStack(), '--pwd', cwd],
    ...['--parallel', `${request.getParallel()}`, `--dry-run=${request.getDryrun()}`],
    request.getInfo()!.getEntryPoint(),
  ];
  const config = JSON.stringify(Object.fromEntries(request.toObject().configMap));
  const env = { ...process.env, PULUMI_CONFIG: config };
  spawn('node', args, { cwd, env, stdio: 'inherit' }).once('exit', (code) => {
    const response = new language.RunResponse().setBail(code === EXIT_REPORTED);
    if (code !== 0 && code !== EXIT_REPORTED) response.setError(`exit status ${code}`);
    reply(null, response);
  });
};

const always =
  (response: object): grpc.handleUnaryCall<object, object> =>
  (_, reply) =>
    reply(null, response);

const server = new grpc.Server();
server.addService(service.LanguageRuntimeService, {
  run,
  getPluginInfo: always(new plugin.PluginInfo()),
  getRequiredPlugins: always(new language.GetRequiredPluginsResponse()),
});
server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (_, port) =>
  process.stdout.write(`${port}\n`),
);
