// Computes the effect of zero bytes on a CRC-32C register without processing them.
//
// The register is a polynomial modulo the CRC's own, with x⁰ in the highest bit. A zero byte
// multiplies it by x⁸, and multiplying by the inverse undoes that.
export const POLYNOMIAL = 0x82f63b78;

const ONE = 1 << 31;
const X_TO_THE_8 = 1 << 23;
/** The polynomial without its constant term, divided by x. */
const INVERSE_OF_X = (POLYNOMIAL << 1) | 1;
const INVERSE_OF_X_TO_THE_8 = power(INVERSE_OF_X, 8);

export class CrcShifter {
  /** By number of bytes. Database pages have few distinct lengths. */
  private readonly factors = new Map<number, number>();

  /** The register after `zeroBytes` more zeros. A negative number removes zeros. */
  shift(register: number, zeroBytes: number): number {
    let factor = this.factors.get(zeroBytes);
    if (factor === undefined) {
      factor = power(zeroBytes < 0 ? INVERSE_OF_X_TO_THE_8 : X_TO_THE_8, Math.abs(zeroBytes));
      this.factors.set(zeroBytes, factor);
    }
    return multiply(register, factor);
  }
}

function multiply(a: number, b: number): number {
  let product = 0;
  for (let terms = a | 0, multiple = b | 0; terms !== 0; terms <<= 1) {
    product ^= multiple & (terms >> 31);
    multiple = (multiple >>> 1) ^ (POLYNOMIAL & -(multiple & 1));
  }
  return product;
}

function power(base: number, exponent: number): number {
  let result = ONE;
  for (let rest = exponent, square = base; rest > 0; rest >>>= 1) {
    if (rest & 1) result = multiply(result, square);
    square = multiply(square, square);
  }
  return result;
}
