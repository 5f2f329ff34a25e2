// One table of certificates and names against etcd and against Binnacle: on the client port, on the
// peer port, when a member dials a peer, and when the command line dials a member.
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, createServer as createTlsServer } from 'node:tls';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { Background } from '../../support/process.ts';
import { BINARY } from '../../support/binary.ts';
import { oracle } from '../../support/oracle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { memberFlags } from '../../../node/src/foundation/platform/testing/member-flags.ts';
import { ALLOWED_HOSTS, certificateTable, type Row, type Table } from './certificate-table.ts';

const etcd = oracle('etcd');
const etcdctl = oracle('etcdctl');
const programs = [{ name: 'Binnacle', server: BINARY, ctl: [BINARY, 'ctl'] }];
if (etcd !== undefined && etcdctl !== undefined)
  programs.push({ name: 'etcd', server: etcd, ctl: [etcdctl] });
else console.warn(`skipped: etcd or etcdctl is not there (test/conformance/build-oracles.sh)`);

/** Lets the test's own end of a connection present weak certificates. */
const ciphers = 'DEFAULT:@SECLEVEL=0';
const ROWS_PER_BATCH = 15;
const directory = mkdtempSync(join(tmpdir(), 'certificate-parity-'));
const CA = join(directory, 'ca');
const CERT = join(directory, 'cert');
const KEY = join(directory, 'key');
const cleanups: (() => unknown)[] = [];
let table: Table;

beforeAll(async () => {
  table = await certificateTable();
  writeFileSync(CA, table.trusted);
  writeFileSync(CERT, table.own.cert);
  writeFileSync(KEY, table.own.key);
});
const cleanUp = () => Promise.all(cleanups.splice(0).map((cleanup) => cleanup()));
afterEach(cleanUp);
afterAll(() => rmSync(directory, { recursive: true }));

function start(command: string, args: readonly string[]): void {
  const program = new Background(command, args);
  cleanups.push(() => program.stop('SIGKILL'));
}

async function startMember(server: string, flags: readonly string[], peerUrls: string[] = []) {
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const client = `https://127.0.0.1:${clientPort}`;
  const peer = `https://127.0.0.1:${peerPort}`;
  const members = [peer, ...peerUrls].map((url, index) => `m${index}=${url}`);
  const dataDir = mkdtempSync(join(directory, 'data'));
  const member = { name: 'm0', dataDir, clientUrl: client, peerUrl: peer };
  const tls = { caFile: CA, serverCertFile: CERT, serverKeyFile: KEY };
  start(server, [...memberFlags(member, members.join(','), 'new', tls), ...flags]);
  return { clientPort, peerPort };
}

/** Whether the port responds to a request from a client with this certificate. */
function responds(port: number, { cert, key }: Pick<Row, 'cert' | 'key'>): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({
      host: '127.0.0.1',
      port,
      cert,
      key,
      ciphers,
      rejectUnauthorized: false,
    });
    socket.write('GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    socket.on('data', () => resolve(true));
    socket.on('error', () => resolve(false));
    socket.on('close', () => resolve(false));
  });
}

/**
 * A server with the row's certificate. A client that accepts it sends a request; one that does not
 * keeps reconnecting.
 */
async function serve({ cert, key, host }: Row, isExpected: boolean) {
  const sockets = new Set<Socket>();
  let isAccepted = false;
  let closed = 0;
  // On a busy machine a dial may time out, so a certificate that should be accepted gets any number
  // of attempts.
  const isDecided = (): boolean => isAccepted || (!isExpected && closed >= 2);
  const secure = createTlsServer({ cert, key, ciphers, ALPNProtocols: ['http/1.1', 'h2'] });
  secure.on('secureConnection', (socket) => {
    socket.on('data', () => (isAccepted = true));
    socket.on('error', () => undefined);
  });
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('close', () => closed++);
    socket.on('error', () => undefined);
    // Later connections are left waiting, which slows the redialing down.
    if (!isDecided()) secure.emit('connection', socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  const { port } = server.address() as AddressInfo;
  return { url: `https://${host}:${port}`, isDecided, isAccepted: () => isAccepted };
}

describe.each(programs)('$name', ({ name, server, ctl: [ctl = '', ...ctlArgs] }) => {
  type Role = 'asServer' | 'asClient' | 'asPeer';
  const expected = (row: Row, role: Role): boolean =>
    (name === 'etcd' ? undefined : row.binnacle) ?? row[role];

  function check(rows: readonly Row[], role: Role, found: readonly boolean[]): void {
    const wrong = rows.filter((row, index) => found[index] !== expected(row, role));
    expect
      .soft(wrong.map((row) => `${row.title}: expected ${role} ${expected(row, role)}`))
      .toEqual([]);
  }

  async function checkPorts(rows: readonly Row[], flags: readonly string[]): Promise<void> {
    const { clientPort, peerPort } = await startMember(server, flags);
    for (const [port, role] of [
      [clientPort, 'asClient'],
      [peerPort, 'asPeer'],
    ] as const) {
      await eventually('the port', () => responds(port, rows[0]!));
      const found: boolean[] = [];
      for (const row of rows) found.push(await responds(port, row));
      check(rows, role, found);
    }
  }

  /** In batches: redialing every row at once keeps the handshakes from finishing in time. */
  async function checkDialing(dial: (urls: string[]) => unknown): Promise<void> {
    for (let first = 0; first < table.rows.length; first += ROWS_PER_BATCH) {
      await checkBatch(table.rows.slice(first, first + ROWS_PER_BATCH), dial);
      await cleanUp();
    }
  }

  async function checkBatch(rows: Row[], dial: (urls: string[]) => unknown): Promise<void> {
    const servers = await Promise.all(rows.map((row) => serve(row, expected(row, 'asServer'))));
    await dial(servers.map(({ url }) => url));
    const undecided = () => rows.filter((_, index) => !servers[index]!.isDecided());
    await expect
      .poll(() => undecided().map(({ title }) => title), { timeout: 100_000 })
      .toEqual([]);
    check(
      rows,
      'asServer',
      servers.map(({ isAccepted }) => isAccepted()),
    );
  }

  test('verifies the certificates of clients and peers', () => checkPorts(table.rows, []));

  test('matches allowed host names', () =>
    checkPorts(table.nameRows, [
      `--client-cert-allowed-hostname=${ALLOWED_HOSTS.join(',')}`,
      `--peer-cert-allowed-hostname=${ALLOWED_HOSTS.join(',')}`,
      '--peer-skip-client-san-verification',
    ]));

  test('verifies the peers that it dials', () =>
    checkDialing((urls) => startMember(server, [], urls)));

  test('verifies members on the command line', () =>
    checkDialing((urls) =>
      start(ctl, [
        ...ctlArgs,
        `--cacert=${CA}`,
        `--endpoints=${urls.join(',')}`,
        '--dial-timeout=2m',
        '--command-timeout=2m',
        'endpoint',
        'health',
      ]),
    ));
});
