// program.mjs CHECKOUT VALUES: runs a checkout's compiled Pulumi program under the SDK's mocks.
// Prints each resource with its URN and aliases, and the names of the outputs.
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';

const [checkout, values] = process.argv.slice(2);
const require = createRequire(`${checkout}/infra/program.js`);
const pulumi = require('@pulumi/pulumi');
const yaml = require('yaml');
const read = (path) => yaml.parse(fs.readFileSync(path, 'utf8')) ?? {};
const { name: project, main } = read(`${checkout}/infra/Pulumi.yaml`);
const STACK = 'production';

const mocks = {
  newResource: ({ name, inputs }) => ({ id: `${inputs.metadata?.name ?? name}-id`, state: inputs }),
  call: ({ token }) => {
    throw new Error(`the program calls ${token}`);
  },
};
await pulumi.runtime.setMocks(mocks, project, STACK, false);
const config = { namespace: 'shop', context: 'prod', ...read(values) };
pulumi.runtime.setAllConfig(
  Object.fromEntries(
    Object.entries(config).map(([key, value]) => [
      `${project}:${key}`,
      typeof value === 'string' ? value : JSON.stringify(value),
    ]),
  ),
);

const resources = [];
const known = new Map(); // mock URN → every URN that the engine would match to the resource
const qualified = (parent, type) => {
  const above = parent?.split('::')[2];
  return above === undefined || above === 'pulumi:pulumi:Stack' ? type : `${above}$${type}`;
};
const urn = (parent, type, name, stack = STACK, of = project) =>
  `urn:pulumi:${stack}::${of}::${qualified(parent, type)}::${name}`;
const monitor = pulumi.runtime.getMonitor();
const register = monitor.registerResource.bind(monitor);
monitor.registerResource = (request, callback) => {
  const [type, name] = [request.getType(), request.getName()];
  const parents = known.get(request.getParent()) ?? [undefined];
  const aliases = request.getAliasesList().flatMap((alias) => {
    const spec = alias.getSpec();
    if (!spec) return [alias.getUrn()];
    // The SDK names the parent by its mock URN, which is not the one that the engine would give it.
    const named = spec.getParenturn();
    const given = named ? (known.get(named) ?? [named]) : parents;
    const above = spec.getNoparent() ? [undefined] : given;
    return above.map((parent) =>
      urn(
        parent,
        spec.getType() || type,
        spec.getName() || name,
        spec.getStack() || STACK,
        spec.getProject() || project,
      ),
    );
  });
  const urns = [...parents.map((parent) => urn(parent, type, name)), ...aliases];
  const inputs = pulumi.runtime.deserializeProperties(request.getObject(), false);
  if (type !== 'pulumi:pulumi:Stack') resources.push({ urns, inputs });
  return register(request, (error, response) => {
    if (response) known.set(response.getUrn(), urns);
    callback(error, response);
  });
};
const { default: program } = await import(pathToFileURL(`${checkout}/infra/${main}`));
const outputs = await pulumi.runtime.runInPulumiStack(async () =>
  typeof program === 'function' ? program() : program,
);
await pulumi.runtime.disconnect();
fs.writeSync(1, JSON.stringify({ resources, outputs: Object.keys(outputs ?? {}) }));
process.exit();
