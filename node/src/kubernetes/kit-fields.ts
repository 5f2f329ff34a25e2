// Reads the fields of kit.json, with errors that name them.

/** The file is missing or invalid. The message names the field. */
export class KitFileError extends Error {
  constructor(path: string, problem: string) {
    super(`${path}: ${problem}`);
    this.name = 'KitFileError';
  }
}

/** Type-checked access to the fields of one JSON object. */
export class Fields {
  private readonly values: Readonly<Record<string, unknown>>;
  private readonly path: string;
  private readonly prefix: string;

  constructor(value: unknown, path: string, prefix: string) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      throw new KitFileError(path, `${prefix === '' ? 'the file' : prefix} is not an object`);
    }
    this.values = value as Record<string, unknown>; // just checked
    this.path = path;
    this.prefix = prefix;
  }

  object(name: string): Fields {
    return new Fields(this.values[name], this.path, this.nameOf(name));
  }

  optional(name: string): Fields | undefined {
    const value = this.values[name];
    return value === undefined || value === null ? undefined : this.object(name);
  }

  objects(name: string): Fields[] {
    const value: unknown = this.values[name];
    if (!Array.isArray(value)) throw this.wrong(name, 'a list');
    return value.map((each, index) => new Fields(each, this.path, `${this.nameOf(name)}.${index}`));
  }

  has(name: string): boolean {
    return this.values[name] !== undefined;
  }

  text(name: string, mayBeEmpty: boolean = false): string {
    const value = this.values[name];
    if (typeof value !== 'string') throw this.wrong(name, 'a string');
    if (value === '' && !mayBeEmpty) throw this.wrong(name, 'a non-empty string');
    return value;
  }

  texts(name: string): string[] {
    const value: unknown = this.values[name];
    if (!Array.isArray(value) || !value.every((one) => typeof one === 'string')) {
      throw this.wrong(name, 'a list of strings');
    }
    return value;
  }

  textMap(name: string): Record<string, string> {
    const map = this.object(name);
    return Object.fromEntries(Object.keys(map.values).map((key) => [key, map.text(key, true)]));
  }

  count(name: string, least: number): number {
    const value = this.values[name];
    if (typeof value !== 'number' || !Number.isInteger(value) || value < least) {
      throw this.wrong(name, `an integer of at least ${least}`);
    }
    return value;
  }

  flag(name: string): boolean {
    const value = this.values[name];
    if (typeof value !== 'boolean') throw this.wrong(name, 'true or false');
    return value;
  }

  oneOf<const T extends string>(name: string, choices: readonly T[]): T {
    const found = choices.find((choice) => choice === this.values[name]);
    if (found === undefined) throw this.wrong(name, `one of ${choices.join(', ')}`);
    return found;
  }

  private nameOf(name: string): string {
    return this.prefix === '' ? name : `${this.prefix}.${name}`;
  }

  private wrong(name: string, expected: string): KitFileError {
    const shown = this.values[name] === undefined ? 'missing' : JSON.stringify(this.values[name]);
    return new KitFileError(this.path, `${this.nameOf(name)} is ${shown}, but must be ${expected}`);
  }
}
