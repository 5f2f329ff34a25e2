// A name server for tests (RFC 1035), with A, PTR and SRV records.
import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';

export interface Records {
  readonly a?: readonly string[];
  readonly ptr?: readonly string[];
  readonly srv?: readonly { readonly name: string; readonly port: number }[];
  /** Queries that get no response. */
  readonly drops?: 'all' | 'aaaa';
  /** The response code, such as 2 for SERVFAIL. */
  readonly failure?: number;
}

const A = 1;
const PTR = 12;
const AAAA = 28;
const SRV = 33;
const HEADER_BYTES = 12;
const FOUND = 0x8580;
const NO_SUCH_NAME = 0x8583;

export class DnsServer {
  readonly zone = new Map<string, Records>();
  /** The names of all A queries so far. */
  readonly queried: string[] = [];
  readonly #socket: Socket = createSocket('udp4');

  /** @returns `address:port` */
  async listen(address = '127.0.0.1', port = 0): Promise<string> {
    this.#socket.on('message', (query, from) => {
      const response = this.#respond(query);
      if (response !== undefined) this.#socket.send(response, from.port, from.address);
    });
    await once(this.#socket.bind(port, address), 'listening');
    return `${address}:${this.#socket.address().port}`;
  }

  close(): void {
    this.#socket.close();
  }

  #respond(query: Buffer): Buffer | undefined {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (let length; (length = query.readUInt8(at++)) > 0; at += length)
      labels.push(query.toString('latin1', at, at + length));
    const name = labels.join('.').toLowerCase();
    const type = query.readUInt16BE(at);
    if (type === A) this.queried.push(name);
    const records = this.zone.get(name);
    if (records?.drops === 'all' || (records?.drops === 'aaaa' && type === AAAA)) return undefined;
    const answers = dataOf(records ?? {}, type);
    return Buffer.concat([
      words(
        query.readUInt16BE(0),
        records ? FOUND | (records.failure ?? 0) : NO_SUCH_NAME,
        1,
        answers.length,
        0,
        0,
      ),
      query.subarray(HEADER_BYTES, at + 4),
      ...answers.flatMap((data) => [
        words(0xc000 | HEADER_BYTES, type, 1, 0, 5, data.length),
        data,
      ]),
    ]);
  }
}

function dataOf({ a = [], ptr = [], srv = [] }: Records, type: number): Buffer[] {
  if (type === A) return a.map((address) => Buffer.from(address.split('.').map(Number)));
  if (type === PTR) return ptr.map(encodeName);
  if (type !== SRV) return [];
  return srv.map(({ name, port }) => Buffer.concat([words(0, 0, port), encodeName(name)]));
}

function encodeName(name: string): Buffer {
  const labels = name.split('.').map((label) => String.fromCharCode(label.length) + label);
  return Buffer.from(`${labels.join('')}\0`, 'latin1');
}

function words(...values: number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 0xff]));
}
