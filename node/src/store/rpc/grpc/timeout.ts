// The grpc-timeout header: up to eight digits and a unit.

/** The longest delay a Node timer supports. Longer deadlines are ignored. */
export const MAX_TIMER_MS = 0x7fff_ffff;

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** Returns milliseconds, or undefined if the text is not a valid timeout. */
export function parseTimeout(text: string): number | undefined {
  const [, amount, unit] = /^(\d{1,8})([HMSmun])$/.exec(text) ?? [];
  return unit === undefined ? undefined : Number(amount) * UNIT_MS[unit]!;
}
