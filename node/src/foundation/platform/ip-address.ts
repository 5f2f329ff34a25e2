// Canonicalizes IP addresses, so that they can be compared as strings.
import { isIPv6 } from 'node:net';

/** Converts 0:0:0:0:0:0:0:1 to ::1 and ::ffff:127.0.0.1 to 127.0.0.1. Preserves a zone. */
export function canonicalIp(address: string): string {
  if (!isIPv6(address)) return address;
  const [bare, zone] = address.split('%');
  const short = new URL(`http://[${bare}]`).hostname.slice(1, -1);
  const mapped = /^::ffff:(\w+):(\w+)$/.exec(short);
  if (mapped === null) return zone === undefined ? short : `${short}%${zone}`;
  const halves = mapped.slice(1).map((half) => parseInt(half, 16));
  return halves.flatMap((half) => [half >> 8, half & 0xff]).join('.');
}
