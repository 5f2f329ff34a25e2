// A fake systemd $NOTIFY_SOCKET. It uses libc, because Node.js has no Unix datagram sockets.
import { dlopen } from 'node:ffi';

// Linux values. On macOS, 0x40 is MSG_WAITALL, with which `received` would block forever.
const AF_UNIX = 1;
const SOCK_DGRAM = 2;
const MSG_DONTWAIT = 0x40;

const { functions: c } = dlopen(null, {
  socket: { arguments: ['i32', 'i32', 'i32'], return: 'i32' },
  bind: { arguments: ['i32', 'buffer', 'u32'], return: 'i32' },
  recv: { arguments: ['i32', 'buffer', 'u64', 'i32'], return: 'i64' },
  close: { arguments: ['i32'], return: 'i32' },
});

export class NotifySocket implements Disposable {
  readonly #descriptor = c.socket(AF_UNIX, SOCK_DGRAM, 0);

  /** @param name a path, or @ followed by an abstract name */
  constructor(name: string) {
    if (process.platform !== 'linux') throw new Error('NotifySocket requires Linux');
    const path = name.startsWith('@') ? `\0${name.slice(1)}` : `${name}\0`;
    const address = Buffer.concat([Buffer.from([AF_UNIX, 0]), Buffer.from(path)]);
    if (c.bind(this.#descriptor, address, address.length) !== 0)
      throw new Error(`cannot bind ${name}`);
  }

  /** The messages received since the last call. */
  received(): string[] {
    const messages: string[] = [];
    const buffer = Buffer.alloc(4096);
    for (;;) {
      const length = c.recv(this.#descriptor, buffer, BigInt(buffer.length), MSG_DONTWAIT);
      if (length < 0) return messages;
      messages.push(buffer.toString('utf8', 0, Number(length)));
    }
  }

  [Symbol.dispose](): void {
    c.close(this.#descriptor);
  }
}
