// A directory with a local cluster, operated through cluster.yaml and the command line.
import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { freePortRange } from '../../../node/src/foundation/platform/testing/ports.ts';
import { scratchDirectory, serverBinary } from '../../support/paths.ts';
import { run } from '../../support/process.ts';

interface RunFile {
  readonly supervisorPid: number;
  readonly pids: Readonly<Record<string, number>>;
  readonly configDigest: string;
  readonly configuration: { readonly state: string };
}

/** Does not start the cluster. */
export async function createProject(members: number, initial: object = {}) {
  const directory = fs.realpathSync(scratchDirectory('local'));
  const clientPort = await freePortRange(42);
  const path = (name: string) => join(directory, name);
  const read = (name: string) => fs.readFileSync(path(`.binnacle/${name}`), 'utf8');
  const running = () => JSON.parse(read('run.json')) as RunFile;
  const binnacle = (...args: string[]) => run(serverBinary, args, { cwd: directory });
  const write = (settings: object) => {
    const local = { clientPort, peerPort: clientPort + 1 };
    fs.writeFileSync(
      path('cluster.yaml'),
      JSON.stringify({ members, local, ...initial, ...settings }),
    );
  };
  const reaches = (state: string) =>
    expect.poll(() => running().configuration, { timeout: 100_000 }).toMatchObject({ state });
  const endpoints = Array.from(
    { length: members },
    (_, i) => `https://127.0.0.1:${clientPort + 10 * i}`,
  );
  const filesOf = (client?: string) => {
    const [where, name] = client ? [`clients/${client}`, 'tls'] : ['pki', 'client'];
    const file = (base: string) => path(`.binnacle/${where}/${base}`);
    return { caFile: file('ca.crt'), certFile: file(`${name}.crt`), keyFile: file(`${name}.key`) };
  };
  write({});
  return {
    endpoints,
    path,
    read,
    running,
    binnacle,
    write,
    reaches,
    filesOf,
    connect: (client?: string) =>
      new Client({ endpoints, tls: filesOf(client), timeoutMs: 60_000 }),
    async edit(settings: object, state = 'applied') {
      const before = running().configDigest;
      write(settings);
      await expect.poll(() => running().configDigest).not.toBe(before);
      await reaches(state);
    },
    async [Symbol.asyncDispose]() {
      await binnacle('stop');
      fs.rmSync(directory, { recursive: true });
    },
  };
}

export type Project = Awaited<ReturnType<typeof createProject>>;

export async function startProject(members: number, initial: object = {}): Promise<Project> {
  const project = await createProject(members, initial);
  expect(await project.binnacle('up', '--detach')).toMatchObject({ code: 0 });
  return project;
}
