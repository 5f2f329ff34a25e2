// A parser with planted bugs, for testing the engine. Random input cannot find them, but coverage
// can.

/**
 * Reads `BUG` | version | u16 length | checksum | body; breaks on a body whose length is 1000 or
 * more too long.
 */
export function parsePlanted(input: Uint8Array): string {
  if (input[0] !== 0x42 || input[1] !== 0x55 || input[2] !== 0x47) return 'no magic';
  const version = input[3];
  if (version !== 3) return 'other version';
  const length = ((input[4] ?? 0) << 8) | (input[5] ?? 0);
  const checksum = input[6] ?? 0;
  if (checksum !== ((length ^ 0x5a) & 0xff)) return 'wrong checksum';
  if (length > input.length + 1000) throw new RangeError('planted: body out of bounds');
  try {
    return word(input.subarray(7));
  } catch {
    return 'caught'; // catching this must not hide the endless loop
  }
}

/** Loops forever on a particular body. */
function word(body: Uint8Array): string {
  const text = String.fromCharCode(...body.subarray(0, 7));
  let count = 0;
  while (text === 'forever') count++;
  return `${count} ${text}`;
}
