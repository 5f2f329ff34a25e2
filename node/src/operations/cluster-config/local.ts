// Listen addresses for members that run as local processes.
import { isIP } from 'node:net';
import { port, section, text } from './fields.ts';

/** Member n uses the first member's ports plus n * PORT_STEP. */
export const PORT_STEP = 10;

export const local = section({
  host: text('an IP address of this machine, such as 127.0.0.1')
    .refine((value) => isIP(value) !== 0 && value !== '0.0.0.0' && value !== '::', {
      error: 'must be an IP address of this machine that clients can connect to, such as 127.0.0.1',
    })
    .default('127.0.0.1')
    .describe('Address that local members listen on and advertise.'),
  clientPort: port(2379)
    .default(2379)
    .describe('Client port of the first member. Each further member adds 10.'),
  peerPort: port(2380)
    .default(2380)
    .describe('Peer port of the first member. Each further member adds 10.'),
  trustBundle: text('the path of a file')
    .default('')
    .describe(
      'File with further CAs that members and clients trust, such as the .binnacle/pki/ca.crt of a standby. The path is relative to cluster.yaml.',
    ),
});

/** Why these ports do not work for this many members, or undefined if they do. */
export function portClash(
  members: number,
  clientPort: number,
  peerPort: number,
): string | undefined {
  const lastOffset = (members - 1) * PORT_STEP;
  if (Math.max(clientPort, peerPort) + lastOffset > 65_535)
    return `is out of range: ${members} members use every tenth port up to ${Math.max(clientPort, peerPort) + lastOffset}; choose lower ports`;
  const distance = Math.abs(clientPort - peerPort);
  if (distance % PORT_STEP === 0 && distance <= lastOffset)
    return `overlaps the client ports: members use every tenth port starting at ${clientPort} and at ${peerPort}; try ${clientPort + 1}`;
  return undefined;
}
