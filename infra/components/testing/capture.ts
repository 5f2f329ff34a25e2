// Runs a Pulumi program under the SDK's mock monitor and records each registration (inputs, options
// and dependencies) in dependency order.
import * as pulumi from '@pulumi/pulumi';
import type { MockMonitor } from '@pulumi/pulumi/runtime/mocks.js';
import type { RegisterResourceRequest } from '@pulumi/pulumi/proto/resource_pb.js';

/** One RegisterResource call. */
export interface Registration {
  readonly urn: string;
  readonly type: string;
  readonly name: string;
  /** URN of the parent; empty for the stack. */
  readonly parent: string;
  /** False for components. */
  readonly isCustom: boolean;
  readonly inputs: Readonly<Record<string, unknown>>;
  /** Paths of inputs that are secret, such as `data.password`. */
  readonly secrets: readonly string[];
  /** `<urn>::<id>` of an explicit provider; empty for the default one. */
  readonly provider: string;
  /** URNs. */
  readonly dependencies: readonly string[];
  readonly propertyDependencies: Readonly<Record<string, readonly string[]>>;
  readonly ignoreChanges: readonly string[];
  /** Former names, under the same parent. */
  readonly aliases: readonly string[];
  readonly retainOnDelete: boolean;
  readonly protect: boolean;
  readonly deleteBeforeReplace: boolean;
  readonly customTimeouts: Readonly<Record<string, string>>;
}

export interface Capture {
  readonly resources: readonly Registration[];
  readonly outputs: Readonly<Record<string, unknown>>;
  /** URNs of the resources and components that registered their outputs. */
  readonly finished: readonly string[];
  /** Resources that the program read by ID. */
  readonly reads: readonly { readonly type: string; readonly id: string }[];
}

export interface CaptureOptions {
  readonly project?: string;
  readonly stack?: string;
  /** As `project:key`; structured values as JSON. */
  readonly config?: Readonly<Record<string, string>>;
  readonly isPreview?: boolean;
  /** The outputs that a provider would add, such as an image digest. */
  readonly outputsOf?: (type: string, inputs: Record<string, unknown>) => Record<string, unknown>;
  /** Receives the names registered so far, even if the program fails later. */
  readonly onRegister?: (names: readonly string[]) => void;
  /** Delays the creation of resources, by name. */
  readonly untilReady?: Readonly<Record<string, () => Promise<unknown>>>;
  /** IDs of previously deployed resources, by name. */
  readonly ids?: Readonly<Record<string, string>>;
  /** Returns the state of a resource that is read by type and ID. */
  readonly read?: (type: string, id: string) => Record<string, unknown>;
}

/** @throws whatever the program throws */
export async function capture(
  program: () => unknown,
  options: CaptureOptions = {},
): Promise<Capture> {
  const { project = 'binnacle', stack = 'test', config = {}, isPreview = false } = options;
  const reads: { type: string; id: string }[] = [];
  await pulumi.runtime.setMocks(
    {
      async newResource({ type, name, inputs, id }) {
        await options.untilReady?.[name]?.();
        const isRead = id !== undefined && id !== '';
        if (isRead) reads.push({ type, id });
        const more = isRead ? options.read?.(type, id) : options.outputsOf?.(type, plain(inputs));
        return {
          id: options.ids?.[name] ?? idOf(name, plain(inputs)),
          state: { ...plain(inputs), ...more },
        };
      },
      call: ({ token }) => {
        throw new Error(`the program calls ${token}, which is not mocked`);
      },
    },
    project,
    stack,
    isPreview,
  );
  pulumi.runtime.setAllConfig({ ...config });
  const resources: Registration[] = [];
  const finished: string[] = [];
  listen(resources, finished, options.onRegister);
  const outputs = await failingWithTheProgram(() =>
    pulumi.runtime.runInPulumiStack(() => Promise.resolve(program()) as Promise<never>),
  );
  return { resources, outputs: (outputs ?? {}) as Record<string, unknown>, finished, reads };
}

/** Mocks receive only plain data. */
const plain = (value: unknown): Record<string, unknown> => value as Record<string, unknown>;

/** The Kubernetes provider's ID format, namespace/name. */
function idOf(name: string, inputs: Record<string, unknown>): string {
  const metadata = inputs['metadata'] as { name?: string; namespace?: string } | undefined;
  if (metadata?.name === undefined) return `${name}-id`;
  return metadata.namespace === undefined
    ? metadata.name
    : `${metadata.namespace}/${metadata.name}`;
}

function listen(
  resources: Registration[],
  finished: string[],
  onRegister: CaptureOptions['onRegister'],
): void {
  const monitor = pulumi.runtime.getMonitor() as unknown as MockMonitor; // installed by setMocks
  const register = monitor.registerResource.bind(monitor);
  monitor.registerResource = (request: RegisterResourceRequest, callback) => {
    resources.push(registrationOf(request));
    onRegister?.(resources.map(({ name }) => name));
    return register(request, callback);
  };
  const finish = monitor.registerResourceOutputs.bind(monitor);
  monitor.registerResourceOutputs = (request: { getUrn(): string }, callback) => {
    finished.push(request.getUrn());
    finish(request, callback);
  };
}

/** Treats the first unhandled rejection inside the SDK as the program's failure. */
async function failingWithTheProgram<T>(run: () => Promise<T>): Promise<T> {
  let fail = (_error: unknown): void => undefined;
  const failure = new Promise<never>((_, reject) => (fail = reject));
  failure.catch(() => undefined);
  const onRejection = (error: unknown): void => fail(error);
  process.on('unhandledRejection', onRejection);
  try {
    const result = await Promise.race([run(), failure]);
    await Promise.race([pulumi.runtime.disconnect(), failure]);
    await Promise.race([settled(), failure]);
    return result;
  } finally {
    // Drain related rejections, so that they are not attributed to the next test.
    await settled();
    process.off('unhandledRejection', onRejection);
  }
}

/** Unhandled rejections are reported on a later event-loop iteration. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Builds a URN as the engine does: the parent types, then the name. */
function urnOf(parent: string, type: string, name: string): string {
  const parentType = parent.split('::')[2]?.split('$').pop();
  const qualified = parentType === undefined ? type : `${parentType}$${type}`;
  return ['urn:pulumi', pulumi.getStack(), pulumi.getProject(), qualified, name]
    .join('::')
    .replace('::', ':');
}

function registrationOf(request: RegisterResourceRequest): Registration {
  const secrets: string[] = [];
  const wire = pulumi.runtime.deserializeProperties(request.getObject()!, true) as unknown;
  const timeouts = request.getCustomtimeouts()?.toObject() ?? {};
  const parent = request.getParent();
  const propertyDependencies: Record<string, string[]> = {};
  request.getPropertydependenciesMap().forEach((each: { getUrnsList(): string[] }, key: string) => {
    propertyDependencies[key] = each.getUrnsList();
  });
  return {
    urn: urnOf(parent, request.getType(), request.getName()),
    type: request.getType(),
    name: request.getName(),
    parent,
    isCustom: request.getCustom(),
    // An object stays an object.
    inputs: withoutSecrets(wire, '', secrets) as Record<string, unknown>,
    secrets,
    provider: request.getProvider(),
    dependencies: request.getDependenciesList(),
    propertyDependencies,
    ignoreChanges: request.getIgnorechangesList(),
    aliases: request
      .getAliasesList()
      .map((alias: { getSpec(): { getName(): string } | undefined }) => alias.getSpec()?.getName())
      .filter((name: string | undefined) => name !== undefined),
    retainOnDelete: request.getRetainondelete() ?? false,
    protect: request.getProtect() ?? false,
    deleteBeforeReplace: request.getDeletebeforereplace(),
    customTimeouts: Object.fromEntries(
      Object.entries(timeouts).filter(([, value]) => value !== '') as [string, string][],
    ),
  };
}

/** Unwraps secrets and collects their paths in `secrets`. */
function withoutSecrets(value: unknown, path: string, secrets: string[]): unknown {
  if (pulumi.runtime.isRpcSecret(value)) {
    secrets.push(path);
    return withoutSecrets(pulumi.runtime.unwrapRpcSecret(value), path, secrets);
  }
  if (Array.isArray(value))
    return value.map((each, index) => withoutSecrets(each, `${path}[${index}]`, secrets));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [
      key,
      withoutSecrets(each, path === '' ? key : `${path}.${key}`, secrets),
    ]),
  );
}

/** The manifest that the API server would receive. */
export function manifestOf({ type, inputs }: Registration): Record<string, unknown> {
  const [, apiVersion = '', kind = ''] = type.split(':');
  return { apiVersion: apiVersion.replace(/^core\//, ''), kind, ...inputs };
}

/** Converts values to stack configuration, with structured values as JSON. */
export function stackConfig(values: Readonly<Record<string, unknown>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(values).map(([key, value]) => [
      `binnacle:${key}`,
      typeof value === 'string' ? value : JSON.stringify(value),
    ]),
  );
}
