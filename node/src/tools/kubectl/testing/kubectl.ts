// Stands in for kubectl and the API server, with one member pod whose client port is a real member.
// The scenarios on kind use the real ones.
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { WebSocketServer } from 'ws';

export interface StandIn {
  readonly log: string;
  /** The StatefulSets in each namespace. */
  readonly names: readonly string[];
  readonly clientPort: number;
  /** Requests for paths with this text are denied. */
  readonly forbidden?: string;
}

const standIn = JSON.parse(process.env['STAND_IN'] ?? '') as StandIn; // the test has written it
const line = process.argv.slice(2).join(' ');
appendFileSync(standIn.log, `${line}\n`);

const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
const pods = [{ metadata: { name: 'a-0' } }, { metadata: { name: 'a-1' }, status: ready }];
const file = (name: string, key: string, path: string) => ({ name, items: [{ key, path }] });
const sources = [
  { configMap: file('a-tls', 'policy.json', 'policy.json') },
  { secret: file('a-login', 'other', 'login/other') },
  { secret: file('a-peer-tls', 'tls.key', 'peer/tls.key') },
];
const spec = {
  subdomain: 'a-headless',
  containers: [],
  volumes: [{ name: 'tls', projected: { sources } }],
};
const policy = JSON.stringify({ version: 1, accept: 'plain', advertise: 'http' });
const isForbidden = (url = ''): boolean => url.includes(standIn.forbidden ?? '\0');

function serve(socketPath: string): void {
  const server = createServer(({ url = '' }, response) => {
    appendFileSync(standIn.log, `GET ${url}\n`);
    const found = url.endsWith('/pods/a-1') ? { spec } : { data: { 'policy.json': policy } };
    response.writeHead(isForbidden(url) ? 403 : 200).end(JSON.stringify(found));
  });
  const verifyClient = ({ req }: { req: { url?: string | undefined } }) => !isForbidden(req.url);
  new WebSocketServer({ server, verifyClient }).on('connection', (stream, { url = '' }) => {
    for (const channel of [0, 1]) stream.send(Buffer.of(channel, 0, 0));
    if (!url.endsWith('/pods/a-1/portforward?ports=2379')) return stream.close();
    const member = connect(standIn.clientPort, '127.0.0.1').on('error', () => {});
    member.on('data', (bytes: Buffer) => stream.send(Buffer.concat([Buffer.of(0), bytes])));
    stream.on('message', (message: Buffer) => member.write(message.subarray(1)));
    member.on('close', () => stream.close());
    stream.on('close', () => member.destroy());
  });
  server.listen(socketPath, () => process.stdout.write(`Starting to serve on ${socketPath}\n`));
}

const print = (items: readonly object[]) => process.stdout.write(JSON.stringify({ items }));
const socketPath = /proxy --unix-socket=(\S+)/.exec(line)?.[1];
if (socketPath !== undefined) serve(socketPath);
else if (line.includes('config view')) process.stdout.write('shop');
else if (line.includes('get statefulsets'))
  print(standIn.names.map((name) => ({ metadata: { name } })));
else if (line.includes('get pods -l')) print(pods);
