import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { clusterSchema } from '../../operations/cluster-config/index.ts';
import { memberFlags } from './member-flags.ts';
import { lastErrorIn } from './member-log.ts';
import { Paths } from './paths.ts';
import { checkPorts } from './ports.ts';
import { newState, readState, replaceLost, writeState } from './state.ts';

let directory: string;
let paths: Paths;

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-state-'));
  paths = new Paths(directory);
  fs.mkdirSync(paths.members, { recursive: true });
});
afterEach(() => fs.rmSync(directory, { recursive: true }));

const config = clusterSchema.parse({});

describe('the state directory', () => {
  it('is read as it was written', () => {
    const state = newState(config, 'token');
    writeState(paths, state);
    expect(readState(paths)).toEqual(state);
    expect(fs.readdirSync(paths.root).sort()).toEqual(['members', 'state.json']);
  });

  it('is empty before the first start, but not after an interrupted one', () => {
    expect(readState(paths)).toBeUndefined();
    fs.mkdirSync(paths.dataDir('m1'));
    expect(() => readState(paths)).toThrow(
      /incomplete: it has data for m1, but state\.json.*mv '/s,
    );
  });

  it('is rejected when it is damaged', () => {
    for (const text of ['', '{"format": 1', '{"format": 2}']) {
      fs.writeFileSync(paths.stateFile, text);
      expect(() => readState(paths)).toThrow(/state\.json is corrupt .* rename the directory/s);
    }
  });

  it('accepts the former name of the plain mode', () => {
    const state = newState(clusterSchema.parse({ tls: { mode: 'plain' } }), 'token');
    fs.writeFileSync(paths.stateFile, JSON.stringify({ ...state, tls: 'off' }));
    expect(readState(paths)?.tls).toBe('plain');
  });

  it('is not created for the server-only TLS mode, which requires Kubernetes', () => {
    const server = clusterSchema.parse({ tls: { mode: 'server' } });
    expect(() => newState(server, 'token')).toThrow('use mutual or plain');
  });

  it('is rejected when a quorum’s data is missing, unless the cluster never started', () => {
    const state = newState(config, 'token');
    fs.mkdirSync(paths.dataDir('m1'));
    expect(replaceLost(paths, state)).toEqual([]);
    state.founded = true;
    expect(() => replaceLost(paths, state)).toThrow(`${paths.dataDir('m2')}, `);
    expect(state.members.map(({ phase }) => phase)).toEqual(['member', 'member', 'member']);
  });

  it('drops a member without data while the others have a quorum', () => {
    const state = newState(config, 'token');
    state.founded = true;
    for (const name of ['m1', 'm3']) fs.mkdirSync(paths.dataDir(name));
    expect(replaceLost(paths, state)).toEqual(['m2']);
    expect(state.members.map(({ phase }) => phase)).toEqual(['member', 'leaving', 'member']);
    expect(replaceLost(paths, state)).toEqual([]);
  });
});

describe('a member’s flags', () => {
  it('bootstrap a cluster with all initial members', () => {
    const state = newState(config, 'token');
    const flags = memberFlags(paths, config, state, state.members[1]!);
    const valueOf = (flag: string) => flags[flags.indexOf(flag) + 1];
    expect(valueOf('--initial-cluster')).toBe(
      'm1=https://127.0.0.1:2380,m2=https://127.0.0.1:2390,m3=https://127.0.0.1:2400',
    );
    expect(valueOf('--initial-cluster-state')).toBe('new');
    expect(valueOf('--cert-file')).toBe(join(directory, '.binnacle/pki/m2.crt'));
    expect(flags).toContain('--client-cert-auth');
  });

  it('list a joining member and its peers, but no leaving member', () => {
    const state = newState(config, 'token');
    state.founded = true;
    state.members[0]!.phase = 'leaving';
    state.members[2]!.phase = 'joining';
    const flags = memberFlags(paths, config, state, state.members[2]!);
    expect(flags[flags.indexOf('--initial-cluster') + 1]).toBe(
      'm2=https://127.0.0.1:2390,m3=https://127.0.0.1:2400',
    );
    expect(flags[flags.indexOf('--initial-cluster-state') + 1]).toBe('existing');
  });

  it('omit certificates without TLS, and bracket IPv6 addresses', () => {
    const open = clusterSchema.parse({ tls: { mode: 'plain' }, local: { host: '::1' } });
    const state = newState(open, 'token');
    const flags = memberFlags(paths, open, state, state.members[0]!);
    expect(flags).toContain('http://[::1]:2379');
    expect(flags.join(' ')).not.toContain('cert');
  });
});

describe('ports', () => {
  it('that are in use are reported with their key', async () => {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const state = newState(clusterSchema.parse({ members: 1, local: { peerPort: port } }), 'token');
    state.members[0]!.clientPort = port;
    const checked = checkPorts(state, state.members);
    await expect(checked).rejects.toThrow(`Port ${port} is already in use: m1 needs it`);
    await expect(checkPorts(state, state.members)).rejects.toThrow(
      'local.peerPort in cluster.yaml',
    );
    server.close();
  });

  it('need an address of this machine', async () => {
    const state = newState(clusterSchema.parse({ local: { host: '192.0.2.1' } }), 'token');
    await expect(checkPorts(state, state.members)).rejects.toThrow(
      'not an address of this machine',
    );
  });
});

describe('the last error of a log', () => {
  it('is that of this process, with its reason', () => {
    const log = join(directory, 'm1.log');
    const old = '{"level":"fatal","msg":"old","error":"long ago"}\n';
    fs.writeFileSync(log, old);
    expect(lastErrorIn(log, old.length)).toBeUndefined();
    fs.appendFileSync(
      log,
      '{"level":"error","msg":"cannot open","error":"EACCES"}\n{"level":"info","msg":"bye"}\n',
    );
    expect(lastErrorIn(log, old.length)).toBe('cannot open: EACCES');
    fs.appendFileSync(log, 'TypeError: x is not a function\n    at y\n');
    expect(lastErrorIn(log, old.length)).toBe('TypeError: x is not a function');
    fs.appendFileSync(log, 'binnacle: flag provided but not defined: -nam\n');
    expect(lastErrorIn(log, old.length)).toBe('binnacle: flag provided but not defined: -nam');
    expect(lastErrorIn(join(directory, 'none'), 0)).toBeUndefined();
  });
});
