// Kubernetes quantities: `8Gi`, `500M`, `1.5Ti`, `1e9` (apimachinery pkg/api/resource/quantity.go).

const UNITS: Readonly<Record<string, number>> = {
  m: 1e-3,
  '': 1,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
  P: 1e15,
  E: 1e18,
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  Pi: 2 ** 50,
  Ei: 2 ** 60,
};

/** The chart validates its values with this pattern too, so it must also be valid in Go. */
export const QUANTITY = /^(\d+(?:\.\d*)?|\.\d+)(?:[eE]([+-]?\d+)|([mkMGTPE]|[KMGTPE]i)?)$/;

/** The value of a quantity (`8Gi` in bytes, `250m` in cores), or undefined if it is invalid. */
export function parseQuantity(text: string): number | undefined {
  const match = QUANTITY.exec(text);
  if (match === null) return undefined;
  const [, number, exponent, unit = ''] = match;
  const value = Number(`${number}e${exponent ?? 0}`) * UNITS[unit]!;
  return Number.isFinite(value) ? value : undefined;
}
