// Time, randomness, the environment and output are injected through base/world.ts and the logger.
// This lists the files that may access them directly, and why.
import { expect, test } from 'vitest';
import ts from 'typescript';
import { eachNode, isTest, lineOf, sources, syntaxOf, textOf } from './tree.ts';

type Impurity = 'clock' | 'random' | 'timer' | 'turn' | 'environment' | 'output' | 'exit';

const MEMBERS = new Map<string, Impurity>(
  Object.entries({
    'Date.now': 'clock',
    'performance.now': 'clock',
    'performance.timeOrigin': 'clock',
    'process.hrtime': 'clock',
    'Math.random': 'random',
    'crypto.getRandomValues': 'random',
    'crypto.randomUUID': 'random',
    'process.env': 'environment',
    'process.argv': 'environment',
    'process.stdout': 'output',
    'process.stderr': 'output',
    'process.exit': 'exit',
  }),
);

const CALLS = new Map<string, Impurity>(
  Object.entries({
    setTimeout: 'timer',
    setInterval: 'timer',
    setImmediate: 'turn',
    Date: 'clock',
  }),
);

/** A path that ends in a slash covers the directory. */
const EXCEPTIONS: { path: string; may: readonly Impurity[]; because: string }[] = [
  {
    path: 'node/src/foundation/platform/',
    may: ['clock', 'random', 'timer', 'turn', 'environment', 'output', 'exit'],
    because: 'it is the real clock, disk, random source and log output',
  },
  {
    path: 'node/src/tools/cli/',
    may: ['clock', 'timer', 'environment', 'output', 'exit'],
    because: 'it is the process that a person starts',
  },
  {
    path: 'node/src/tools/terminal/',
    may: ['clock', 'timer', 'environment', 'output', 'exit'],
    because: 'it reads the flags of a process and writes its output',
  },
  {
    path: 'node/src/tools/status/',
    may: ['clock', 'environment'],
    because: 'it times real members, and finds the pod that it runs in',
  },
  {
    path: 'node/src/foundation/client/',
    may: ['clock', 'random', 'timer'],
    because:
      'it runs in other people’s processes: deadlines, backoff and the first endpoint are its own affair',
  },
  {
    path: 'node/src/store/rpc/grpc/inflate.ts',
    may: ['environment'],
    because: "only the environment has the size of libuv's thread pool",
  },
  {
    path: 'node/src/foundation/client/environment.ts',
    may: ['environment'],
    because: 'a declared client receives its settings in variables',
  },
  {
    path: 'node/src/tools/console/',
    may: ['clock', 'timer', 'random'],
    because: 'it is a page for a person, whose tabs need distinct job IDs, and its server',
  },
  {
    path: 'node/src/operations/backup/destinations/cloud-requests.ts',
    may: ['clock', 'random'],
    because: 'its retries must not all reach a throttled service at once',
  },
  {
    path: 'node/src/operations/backup/',
    may: ['clock', 'timer', 'environment'],
    because: 'it is a tool that works with clusters, stores and processes of the real world',
  },
  {
    path: 'node/src/operations/kubeadm/pod-flags.ts',
    may: ['environment'],
    because: 'BINNACLE_KUBERNETES_DIR selects the directory with the manifests',
  },
  {
    path: 'node/src/operations/recovery/',
    may: ['clock', 'timer'],
    because: 'it waits for real clusters, and reports how long they took',
  },
  {
    path: 'node/src/tools/local/',
    may: ['clock', 'timer', 'environment', 'output', 'exit'],
    because: 'it starts, watches and stops processes in real time',
  },
  {
    path: 'infra/stack/settings.ts',
    may: ['environment'],
    because: 'the environment says which kubeconfig is meant',
  },
  {
    path: 'infra/components/workarounds/connection.ts',
    may: ['environment'],
    because: 'the environment names the kubeconfig',
  },
  {
    path: 'infra/stack/fetch-settings.ts',
    may: ['clock', 'environment', 'output'],
    because: 'it is a command, which names its copy after the time',
  },
  {
    path: 'infra/examples/',
    may: ['output'],
    because: 'it shows what the Automation API tells',
  },
  {
    path: 'node/src/tools/kubectl/',
    may: ['clock', 'timer', 'environment', 'output', 'exit'],
    because: 'it works on clusters for somebody at a terminal',
  },
  {
    path: 'node/src/tools/takeover/',
    may: ['clock', 'timer', 'environment', 'output', 'exit'],
    because: 'it replaces the pods of etcd for somebody at a terminal',
  },
  {
    path: 'node/src/tools/control-plane/',
    may: ['clock', 'timer', 'environment', 'output', 'exit'],
    because: 'it is the backup pod of a kubeadm node, and the recovery that an operator runs there',
  },
  {
    path: 'images/',
    may: ['environment', 'output', 'exit'],
    because: 'it is a tool of this repository, and where the program starts in its image',
  },
  {
    path: 'node/proto/',
    may: ['environment', 'output', 'exit'],
    because: 'it is a tool of this repository',
  },
  {
    path: 'infra/components/workarounds/docker-cli.ts',
    may: ['environment'],
    because: 'the environment configures the docker command',
  },
  {
    path: 'infra/components/docker-provider.ts',
    may: ['environment'],
    because: 'DOCKER_HOST overrides the Docker context',
  },
  {
    path: 'infra/components/workarounds/host.ts',
    may: ['environment'],
    because: 'only the environment shows which language host runs the program',
  },
  {
    path: 'infra/stack/live-checks.ts',
    may: ['environment'],
    because: 'the environment names the kubeconfig',
  },
  {
    path: 'node/src/foundation/pki/self-signed.ts',
    may: ['clock'],
    because: 'certificates are valid in real time',
  },
  {
    path: 'node/src/store/tls/tls-directory.ts',
    may: ['timer'],
    because: 'it polls real files',
  },
  {
    path: 'test/simulation/search/main.ts',
    may: ['output'],
    because: 'it is a command',
  },
  {
    path: 'node/src/operations/kubernetes/access.ts',
    may: ['environment'],
    because: 'Kubernetes tells a pod by variables where its API server is',
  },
  {
    path: 'node/src/operations/kubernetes/events.ts',
    may: ['clock'],
    because: 'an Event says when it happened',
  },
  {
    path: 'node/src/operations/kubernetes/retry.ts',
    may: ['clock', 'random'],
    because: 'waits for a busy API server, a little longer or shorter than others do',
  },
  {
    path: 'node/src/store/peer/http-client.ts',
    may: ['timer'],
    because: 'the deadline of a dial belongs to its socket',
  },
  {
    path: 'node/src/store/rpc/header-trace.ts',
    may: ['output'],
    because: 'it shows header fields on stderr as Go’s server does',
  },
  {
    path: 'node/src/store/rpc/h2/parked-connections.ts',
    may: ['timer'],
    because: 'the wait of a parked connection belongs to its socket',
  },
  {
    path: 'node/src/store/rpc/h2/sender.ts',
    may: ['turn'],
    because: 'one socket write takes what a whole turn of the event loop produced',
  },
  {
    path: 'test/simulation/world/scheduler.ts',
    may: ['turn'],
    because: 'an event is over when every promise that it let go on has come to rest',
  },
  {
    path: 'test/simulation/main.ts',
    may: ['clock', 'random', 'environment'],
    because: 'it is the command that a person starts',
  },
  {
    path: 'test/simulation/standby/operator.ts',
    may: ['environment'],
    because: 'it reads which schedules to run',
  },
  {
    path: 'test/simulation/mutants/test-file.ts',
    may: ['environment'],
    because: 'it passes the name of a mutant to the processes that run tests',
  },
  {
    path: 'test/simulation/mutants/preload.ts',
    may: ['environment'],
    because: 'it reads the name of the mutant to install',
  },
  {
    path: 'test/simulation/mutants/run.ts',
    may: ['clock', 'output'],
    because: 'it is the command that looks for deliberate bugs, and tells how far it is',
  },
  {
    path: 'test/simulation/cli/',
    may: ['clock', 'timer', 'output', 'exit'],
    because: 'it runs many simulations for a person at a terminal',
  },
  {
    path: 'node/src/store/server/ports/client-ports.ts',
    may: ['environment'],
    because: 'GODEBUG=http2debug=2 asks for header fields to be shown',
  },
  {
    path: 'node/src/store/server/ports/debug-vars.ts',
    may: ['environment'],
    because: 'it shows the command line and the memory of the process',
  },
];

const isFree = (path: string): boolean =>
  isTest(path) ||
  (path.startsWith('test/') && !path.startsWith('test/simulation/')) ||
  path.includes('/testing/') ||
  !path.includes('/');

function impurityOf(node: ts.Node): Impurity | undefined {
  if (ts.isPropertyAccessExpression(node)) {
    if (node.expression.getText() === 'console') return 'output';
    return MEMBERS.get(node.getText());
  }
  if (ts.isNewExpression(node) && node.expression.getText() === 'Date')
    return node.arguments?.length ? undefined : 'clock';
  if (ts.isCallExpression(node) && ts.isIdentifier(node.expression))
    return CALLS.get(node.expression.text);
  return undefined;
}

function impuritiesOf(file: ts.SourceFile): { impurity: Impurity; where: string }[] {
  const found: { impurity: Impurity; where: string }[] = [];
  eachNode(file, (node) => {
    const impurity = impurityOf(node);
    if (impurity !== undefined)
      found.push({ impurity, where: `${file.fileName}:${lineOf(file, node)}: ${impurity}` });
  });
  return found;
}

const covers = (exception: { path: string }, path: string): boolean =>
  exception.path.endsWith('/') ? path.startsWith(exception.path) : path === exception.path;

/** Parsing takes most of the time, and a file without any of these names cannot be impure. */
const NAMES = new RegExp([...MEMBERS.keys(), ...CALLS.keys(), 'console'].join('|'));

test('only the listed files access time, randomness, the environment or output', () => {
  const wrong = sources
    .filter((path) => !isFree(path) && NAMES.test(textOf(path)))
    .flatMap((path) => {
      const may = EXCEPTIONS.filter((one) => covers(one, path)).flatMap((one) => one.may);
      return impuritiesOf(syntaxOf(path)).filter(({ impurity }) => !may.includes(impurity));
    });
  expect(wrong.map(({ where }) => where)).toEqual([]);
});

test('every exception for a single file is still needed', () => {
  const stale = EXCEPTIONS.filter(({ path, may }) => {
    if (path.endsWith('/')) return false;
    const used = new Set(impuritiesOf(syntaxOf(path)).map(({ impurity }) => impurity));
    return may.some((impurity) => !used.has(impurity));
  });
  expect(stale.map(({ path }) => path)).toEqual([]);
});

test.each([
  ['Date.now()', 'clock'],
  ['new Date()', 'clock'],
  ['Date()', 'clock'],
  ['const f = performance.now;', 'clock'],
  ['Math.random()', 'random'],
  ['setTimeout(f, 1)', 'timer'],
  ['setImmediate(f)', 'turn'],
  ["process.env['HOME']", 'environment'],
  ['console.log(1)', 'output'],
  ['process.exit(1)', 'exit'],
])('%s is seen', (text, impurity) => {
  const file = ts.createSourceFile('x.ts', text, ts.ScriptTarget.Latest, true);
  expect(impuritiesOf(file).map((one) => one.impurity)).toEqual([impurity]);
});

test.each(['new Date(ms)', 'Date.parse(text)', 'clock.setTimeout(f)', 'socket.setTimeout(1)'])(
  '%s is nothing impure',
  (text) => {
    const file = ts.createSourceFile('x.ts', text, ts.ScriptTarget.Latest, true);
    expect(impuritiesOf(file)).toEqual([]);
  },
);
