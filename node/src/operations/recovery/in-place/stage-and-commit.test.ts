// In-place restores when members reject requests, are unreachable, or their responses are lost.
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { ClusterAccess } from '../../cluster-access/access.ts';
import { PeerPort } from '../peer-port.ts';
import { BackupError } from '../../backup/errors.ts';
import { restoreInPlace, type InPlaceOptions } from './stage-and-commit.ts';
import type { RestorePlan } from './plan.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';
import { manifestAt, sha256Of } from '../../backup/testing/manifests.ts';

const BYTES = readFileSync(import.meta.filename);
const ACCESS: ClusterAccess = {
  kind: 'endpoints',
  name: 'shop',
  endpoints: ['http://127.0.0.1:1'],
  tls: undefined,
};

/** A fake peer port whose commit behavior is set by the test. */
class FakePeer {
  readonly asked: string[] = [];
  /** The restored cluster ID of the commit request. */
  committed: string | undefined;
  staged = '';
  generation = 1;
  members = [{ id: '1', name: 'm0', isLearner: false }];
  refusesStage = false;
  onCommit: (response: ServerResponse) => void = (response) =>
    reply(response, 500, { error: 'no' });
  private readonly server: Server;

  constructor() {
    this.server = createServer((request, response) => void this.serve(request, response));
  }

  async start(): Promise<string> {
    await new Promise<void>((resolve) => this.server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`; // it listens on TCP
  }

  async stop(): Promise<void> {
    this.server.closeAllConnections();
    await new Promise((resolve) => this.server.close(resolve));
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method = '', url = '' } = request;
    if (method !== 'GET') this.asked.push(`${method} ${url}`);
    let body = '';
    for await (const piece of request as AsyncIterable<Buffer>) body += piece.toString();
    if (method === 'PUT' && this.refusesStage) reply(response, 507, { error: 'the disk is full' });
    else if (method === 'PUT') {
      this.staged = body;
      reply(response, 200, { generation: 2, clusterId: 'bb', memberId: '1', revision: 9 });
    } else if (method === 'POST') {
      this.committed = String(request.headers['x-binnacle-restored-id']);
      this.onCommit(response);
    } else {
      const { generation, members } = this;
      reply(response, 200, { generation, members, clusterId: 'aa', name: 'm' });
    }
  }
}

function reply(response: ServerResponse, status: number, value: unknown): void {
  response.writeHead(status, { 'Content-Type': 'application/json' });
  response.end(JSON.stringify(value));
}

let peers: FakePeer[];
let plan: RestorePlan;
let destination: MemoryDestination;

beforeEach(async () => {
  destination = new MemoryDestination();
  const backup = manifestAt('2026-11-21T00:00:00Z');
  peers = [new FakePeer(), new FakePeer()];
  const urls = await Promise.all(peers.map((peer) => peer.start()));
  plan = {
    cluster: 'shop',
    clusterId: 'aa',
    backup,
    isOwnBackup: true,
    participants: urls.map((url, i) => ({
      name: `m${i}`,
      peerUrls: [url],
      port: new PeerPort(url, `m${i}`, ACCESS),
      survey: {
        memberId: '1',
        clusterId: 'aa',
        name: `m${i}`,
        revision: 10,
        appliedIndex: 5,
        isLearner: false,
        generation: 1,
        hasLeader: true,
        auth: { revision: 1, isEnabled: false },
        members: peers[i]!.members,
        lastTerm: 2,
        lastIndex: 5,
        commitIndex: 5,
        sizeBytes: 0,
      },
    })),
    absent: [],
    now: { revision: 10, keys: 1 },
    revisionAfter: 1_010,
    revisionBump: 1_000,
    generation: 2,
  };
});
afterEach(() => Promise.all(peers.map((peer) => peer.stop())));

const events: string[] = [];
beforeEach(() => {
  events.length = 0;
});
const recorded: InPlaceOptions['record'] = ({ generation, clusterId }) => {
  events.push(`record ${generation} ${clusterId}`);
  return Promise.resolve(() => {
    events.push('undo');
    return Promise.resolve();
  });
};
const restore = (record = recorded, more: Partial<InPlaceOptions> = {}) =>
  restoreInPlace(plan, {
    access: ACCESS,
    destination,
    key: undefined,
    snapshot: { file: import.meta.filename, bytes: BYTES.length, sha256: sha256Of(BYTES) },
    record,
    commitTimeoutMs: 300,
    servingTimeoutMs: 300,
    note: () => {},
    ...more,
  });
const lastAsked = () => peers.map(({ asked }) => asked.at(-1));

test('if a member cannot hold writes, nothing is recorded or committed', async () => {
  for (const peer of peers) peer.onCommit = (response) => reply(response, 404, { error: 'no' });
  await expect(restore(recorded, { isSafe: true })).rejects.toThrow(
    /^nothing has changed: m\d rejected the request/,
  );
  expect(peers.flatMap(({ asked }) => asked).filter((one) => one.endsWith('/commit'))).toEqual([]);
  expect(events).toEqual([]);
});

test('if one member cannot stage, all drop the staged data and nothing is recorded', async () => {
  peers[1]!.refusesStage = true;
  await expect(restore()).rejects.toThrow(
    'nothing has changed: m1 rejected the request: the disk is full',
  );
  expect(peers[0]!.staged).toBe(BYTES.toString());
  for (const { asked } of peers) expect(asked.at(-1)).toBe('DELETE /binnacle/restore/2');
  expect(peers.flatMap(({ asked }) => asked).some((one) => one.startsWith('POST'))).toBe(false);
  expect(events).toEqual([]);
});

test('a membership change during staging aborts the restore', async () => {
  peers[1]!.members = [];
  await expect(restore()).rejects.toThrow(
    'nothing has changed: the membership has changed since the restore was planned',
  );
  expect(events).toEqual([]);
  expect(lastAsked()).toEqual(['DELETE /binnacle/restore/2', 'DELETE /binnacle/restore/2']);
});

test('if it is unknown whether the request was recorded, the staged data is kept', async () => {
  const unclear = () => Promise.reject(new BackupError('Unclear', 'nobody knows'));
  await expect(restore(unclear)).rejects.toThrow(/^nobody knows$/);
  expect(lastAsked()).toEqual(['PUT /binnacle/restore/2', 'PUT /binnacle/restore/2']);
});

test('if no member committed but the request cannot be cancelled, the staged data is kept', async () => {
  const stays: typeof recorded = () =>
    Promise.resolve(() => Promise.reject(new Error('no API server')));
  await expect(restore(stays)).rejects.toThrow(
    'no member committed (m0 rejected the request: no), but the restore request could not be cancelled (no API server)',
  );
  expect(lastAsked()).not.toContain('DELETE /binnacle/restore/2');
});

test('if all members reject the commit, the request is cancelled', async () => {
  await expect(restore()).rejects.toThrow(
    'no member committed (m0 rejected the request: no); nothing has changed',
  );
  expect(events).toEqual(['record 2 bb', 'undo']);
  expect(peers.map(({ committed }) => committed)).toEqual(['bb', 'bb']);
  for (const { asked } of peers) expect(asked.at(-1)).toBe('DELETE /binnacle/restore/2');
});

test('if the members are unreachable, the request stays and the error reports the uncertainty', async () => {
  for (const peer of peers) peer.onCommit = () => void peer.stop();
  await expect(restore()).rejects.toThrow('some may have committed');
  expect(events).toEqual(['record 2 bb']);
});

test("a lost commit response is resolved from the member's state", async () => {
  for (const peer of peers) {
    peer.onCommit = (response) => {
      peer.generation = 2;
      response.destroy();
    };
  }
  // The fakes have no client port, so the wait for the cluster to serve fails.
  await expect(restore()).rejects.toThrow(
    'the restore was committed, but the cluster is not serving',
  );
  expect(events).toEqual(['record 2 bb']);
  expect(peers.map(({ asked }) => asked.filter((one) => one.startsWith('POST')).length)).toEqual([
    1, 1,
  ]);
});

test('an interruption before the commit is reported, and drops the staged data', async () => {
  const controller = new AbortController();
  const beforeCommit = async () => controller.abort(new Error('Ctrl-C'));
  const more = {
    signal: controller.signal,
    beforeCommit,
    note: (line: string) => events.push(line),
  };
  await expect(restore(recorded, more)).rejects.toThrow('nothing has changed: Ctrl-C');
  expect(events.at(-1)).toContain('interrupted: cancelling');
  expect(lastAsked()).toEqual(['DELETE /binnacle/restore/2', 'DELETE /binnacle/restore/2']);
});

test('an interruption during the commit does not stop it', async () => {
  const controller = new AbortController();
  for (const peer of peers)
    peer.onCommit = (response) => {
      controller.abort();
      reply(response, 200, {});
    };
  const more = { signal: controller.signal, note: (line: string) => events.push(line) };
  await expect(restore(recorded, more)).rejects.toThrow('the restore was committed');
  expect(events.at(-1)).toContain('cannot be cancelled');
});
