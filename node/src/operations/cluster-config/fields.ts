// Field types for the configuration schema. Their error messages describe a valid value.
import { isIP } from 'node:net';
import { z } from 'zod';

const HOST_LABEL = '[a-zA-Z0-9_]([a-zA-Z0-9_-]*[a-zA-Z0-9_])?';
const DNS_NAME = new RegExp(String.raw`^(\*\.)?${HOST_LABEL}(\.${HOST_LABEL})*$`);
const DNS_SUBDOMAIN = /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/;
const LABEL_KEY = /^([a-z0-9.-]+\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
const LABEL_KEYS = 'must have keys such as team or example.com/team';
const LABEL_VALUE = /^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$/;

export function wholeNumber(what: string, min: number, max: number): z.ZodNumber {
  const error = `must be ${what}: an integer from ${min} to ${max}`;
  return z.number({ error }).int({ error }).min(min, { error }).max(max, { error });
}

export const text = (what: string) => z.string({ error: `must be ${what}` });

/**
 * An enum. Pulumi programs see it under `name`, with a camel-case member for each value.
 * `off` is the value to suggest when a user writes off, which YAML can parse as a boolean. `names`
 * overrides member names.
 */
export const choice = <const Words extends readonly string[]>(
  name: string,
  words: Words,
  { off, names = {} }: { readonly off?: string; readonly names?: Record<string, string> } = {},
) =>
  z
    .enum(words, {
      error: ({ input }) =>
        off !== undefined && (input === 'off' || input === false)
          ? `use mode: ${off} instead of off (many YAML parsers read off as a boolean)`
          : `must be ${words.slice(0, -1).join(', ')} or ${words.at(-1)}`,
    })
    .meta({ choice: { name, names } });

/**
 * Metadata for a key that determines which objects exist. A Pulumi program must pass a plain value,
 * not an Output.
 */
export const structural = { isStructural: true };

/** Metadata for a Service key that applies only to these Service types. */
export const forTypes = (...types: readonly string[]) => ({ forTypes: types });

export const flag = () => z.boolean({ error: 'must be true or false' });

export const port = (example: number) => wholeNumber(`a port, such as ${example}`, 1, 65_535);

/** A certificate lifetime. The minimum is 2 days because the renewal job runs daily. */
export const lifetimeDays = (example: number) =>
  wholeNumber(`a number of days, such as ${example}`, 2, 36_500);

/** Metadata that exposes a refinement's pattern to the chart's JSON schema. */
export const pattern = (regex: RegExp): { pattern: string } => ({ pattern: regex.source });

/** Like `pattern`, but also allows the empty string. */
export const patternOrEmpty = (regex: RegExp): { pattern: string } => ({
  pattern: `^$|${regex.source}`,
});

export const optionalText = (what: string, regex: RegExp, rule = what) =>
  text(what)
    .refine((value) => value === '' || regex.test(value), { error: `must be ${rule}` })
    .meta(patternOrEmpty(regex))
    .default('');

/** A subject alternative name: a DNS name, optionally with a wildcard, or an IP address. */
export const subjectName = text('a DNS name or an IP address, such as etcd.example.com')
  .refine((value) => isIP(value) !== 0 || DNS_NAME.test(value), {
    error: 'must be a DNS name or an IP address, such as etcd.example.com (no https://, no port)',
  })
  .meta({ pattern: `${DNS_NAME.source}|^[0-9a-fA-F:.]*:[0-9a-fA-F:.]*$` });

/** The name of a Kubernetes object, or '' if unset. */
export const objectName = (what: string) =>
  text(what)
    .refine((value) => value === '' || (value.length <= 253 && DNS_SUBDOMAIN.test(value)), {
      error: `must be ${what}: lowercase letters, digits, dashes and dots`,
    })
    .meta({ ...patternOrEmpty(DNS_SUBDOMAIN), maxLength: 253 });

export const domain = (what: string) =>
  text(what).regex(DNS_SUBDOMAIN, { error: `must be ${what}, without a trailing dot` });

export const section = <Shape extends z.core.$ZodLooseShape>(shape: Shape) =>
  z.strictObject(shape, {
    error: (issue) =>
      issue.code === 'invalid_type'
        ? 'must be a mapping, with its keys indented below it'
        : undefined,
  });

const quoted = text('a string; quote numbers and booleans');

const stringMap = (what: string, value = quoted) =>
  z.record(z.string(), value, { error: `must be ${what}, such as {team: storage}` });

export const annotations = () => stringMap('annotations');

export const labels = () =>
  stringMap(
    'labels',
    quoted.regex(LABEL_VALUE, {
      error: 'must be at most 63 letters, digits, dots, dashes and underscores',
    }),
  )
    .refine((value) => Object.keys(value).every((key) => LABEL_KEY.test(key)), {
      error: LABEL_KEYS,
    })
    .meta({ propertyNames: { ...pattern(LABEL_KEY), said: { text: LABEL_KEYS } } });

const SECRET_KEY = /^\.?[\w-][\w.-]{0,251}$/;

export const secretKey = (name: string, of: string) =>
  text(`a Secret key, such as ${name}`)
    .regex(SECRET_KEY, { error: 'must contain only letters, digits, dots, dashes and underscores' })
    .default(name)
    .describe(`Key of ${of}.`);

/** An object that is passed to Kubernetes unchanged. List its key in verbatim-keys.ts. */
export const verbatim = (what: string) =>
  z.record(z.string(), z.unknown(), { error: `must be ${what}` });

/** Resource maps, where Helm users set a key to null to remove its default. */
const AMOUNTS = new Set(['requests', 'limits']);

/**
 * Drops null values, because a YAML section whose keys are all commented out is null. A null
 * resource quantity becomes '' (unset). List entries are left unchanged.
 */
export function withoutNulls(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const entries = Object.entries(value).filter(([, each]) => each !== null && each !== undefined);
  return Object.fromEntries(
    entries.map(([key, each]) => [key, AMOUNTS.has(key) ? withEmptied(each) : withoutNulls(each)]),
  );
}

function withEmptied(amounts: unknown): unknown {
  if (typeof amounts !== 'object' || amounts === null) return amounts;
  return Object.fromEntries(Object.entries(amounts).map(([key, each]) => [key, each ?? '']));
}
