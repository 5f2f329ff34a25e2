// Reduces a response to what the model can predict, without keeping or decoding its values.

export interface Tally {
  /** Key-values, and the keys or leases that a lease query lists. */
  readonly items: number;
  readonly valueBytes: number;
}

/** A decoded message, or its JSON after `parseWithoutValues`. */
export type Message = Readonly<Record<string, unknown>>;

export const NOTHING: Tally = { items: 0, valueBytes: 0 };
const VALUE_FIELD = Buffer.from('"value":"');
const PADDING = '='.charCodeAt(0);

export const sum = (tallies: readonly Tally[]): Tally =>
  tallies.reduce(
    (a, b) => ({ items: a.items + b.items, valueBytes: a.valueBytes + b.valueBytes }),
    NOTHING,
  );

export const isEqual = (a: Tally, b: Tally): boolean =>
  a.items === b.items && a.valueBytes === b.valueBytes;

export const textOf = ({ items, valueBytes }: Tally): string =>
  `${items} items with ${valueBytes} bytes of values`;

export function count(part: unknown): Tally {
  if (typeof part !== 'object' || part === null || part instanceof Uint8Array) return NOTHING;
  const { key, value = 0, keys, leases } = part as Message;
  if (key !== undefined)
    return { items: 1, valueBytes: value instanceof Uint8Array ? value.length : Number(value) };
  const listed = keys ?? leases;
  if (Array.isArray(listed)) return { items: listed.length, valueBytes: 0 };
  return sum(Object.values(part).map(count));
}

/** Replaces each value with its length, because a response can be longer than any string. */
export function parseWithoutValues(json: Buffer): Message {
  let text = '';
  let at = 0;
  for (let found; (found = json.indexOf(VALUE_FIELD, at)) >= 0;) {
    const start = found + VALUE_FIELD.length;
    const end = json.indexOf('"', start);
    const padding = Number(json[end - 1] === PADDING) + Number(json[end - 2] === PADDING);
    text += `${json.toString('latin1', at, start - 1)}${((end - start) / 4) * 3 - padding}`;
    at = end + 1;
  }
  return JSON.parse(text + json.toString('latin1', at)) as Message;
}
