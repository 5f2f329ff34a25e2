// Parses a request's parameters, which are a JSON object in the query string or the body.
import { keyBytes } from './key-text.ts';
import type { Problem } from './messages.ts';

/** An error that is reported to the page as a Problem. */
export class RequestError extends Error {
  readonly problem: Problem;

  constructor(kind: Problem['kind'], message: string, advice?: string) {
    super(message);
    this.name = 'RequestError';
    this.problem = { kind, message, ...(advice !== undefined && { advice }) };
  }
}

export class Parameters {
  readonly #values: Readonly<Record<string, unknown>>;

  /** @throws RequestError if the input is not a JSON object */
  constructor(json: string) {
    let values: unknown;
    try {
      values = JSON.parse(json || '{}');
    } catch {
      values = undefined;
    }
    if (typeof values !== 'object' || values === null || Array.isArray(values))
      throw new RequestError('request', 'parameters must be a JSON object');
    this.#values = values as Record<string, unknown>; // checked above
  }

  has(name: string): boolean {
    return this.#values[name] !== undefined;
  }

  text(name: string, fallback?: string): string {
    const value = this.#values[name] ?? fallback;
    return typeof value === 'string' ? value : this.#fail(name, 'text');
  }

  key(name: string): Uint8Array {
    return keyBytes(this.text(name));
  }

  optionalKey(name: string): Uint8Array | undefined {
    return this.has(name) ? this.key(name) : undefined;
  }

  /** A non-negative integer. */
  count(name: string, fallback?: number): number {
    const value = this.#values[name] ?? fallback;
    return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
      ? value
      : this.#fail(name, 'a non-negative integer');
  }

  flag(name: string): boolean {
    const value = this.#values[name] ?? false;
    return typeof value === 'boolean' ? value : this.#fail(name, 'true or false');
  }

  choice<const Choice extends string>(name: string, choices: readonly Choice[]): Choice {
    const value = this.#values[name];
    return (
      choices.find((choice) => choice === value) ?? this.#fail(name, `one of ${choices.join(', ')}`)
    );
  }

  keys(name: string): Uint8Array[] {
    const value = this.#values[name];
    if (!Array.isArray(value) || !value.every((one) => typeof one === 'string'))
      this.#fail(name, 'a list of strings');
    return value.map(keyBytes);
  }

  #fail(name: string, wanted: string): never {
    throw new RequestError('request', `${name} must be ${wanted}`);
  }
}
