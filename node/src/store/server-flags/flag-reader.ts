// Converts flag text to typed values, with errors that name the flag.
import { wholeNumberHint } from '../../foundation/base/index.ts';
import { durationMs } from './duration.ts';
import { FLAG_BY_NAME } from './flag-specs.ts';
import { ConfigError, type FlagValues } from './flag-values.ts';
import { integerOf } from './go-integer.ts';

const URL_FORMS = 'http://HOST:PORT, https://HOST:PORT, or unix:// or unixs:// with a socket file';

/**
 * Undefined for other URLs. A script may name a socket after an IPv6 address, as in `unix://::1:0`,
 * which Go accepts and `URL` does not.
 */
export const socketPathOf = (url: string): string | undefined =>
  /^unixs?:(?:\/\/)?(.*)$/i.exec(url)?.[1];

/** @throws ConfigError unless `url` has one of the forms that members listen on and advertise */
export function checkUrl(flag: string, url: string): void {
  // Only clients use such a socket, so nothing else parses its URL.
  if (!/peer|cluster/.test(flag) && socketPathOf(url) !== undefined) return;
  const fault = faultOf(url);
  if (fault === undefined) return;
  throw new ConfigError(`--${flag}: ${JSON.stringify(url)} ${fault}; use ${URL_FORMS}`, flag);
}

function faultOf(text: string): string | undefined {
  const url = URL.parse(text);
  switch (url?.protocol) {
    case undefined:
      return 'is not a URL';
    case 'unix:':
    case 'unixs:':
      return undefined;
    case 'http:':
    case 'https:': {
      if (url.pathname !== '/') return 'has a path';
      // The URL parser drops a scheme's default port, so look for it in the text.
      const hasPort = url.port !== '' || /:\d+\/?$/.test(text);
      return hasPort && text.includes('://') ? undefined : 'lacks a host or a port';
    }
    default:
      return 'has an unsupported scheme';
  }
}

/**
 * Member IDs are derived from URLs, so this matches Go's url.Parse, which lowercases the scheme.
 */
function normalizedUrl(url: string): string {
  return url.replace(/^\w+:/, (scheme) => scheme.toLowerCase()).replace(/\/$/, '');
}

/** Parses as Go's strconv.ParseBool does. */
export function booleanOf(text: string): boolean | undefined {
  if (['1', 't', 'T', 'true', 'TRUE', 'True'].includes(text)) return true;
  return ['0', 'f', 'F', 'false', 'FALSE', 'False'].includes(text) ? false : undefined;
}

export class FlagReader {
  private readonly values: FlagValues;

  constructor(values: FlagValues) {
    this.values = values;
  }

  text(name: string): string {
    const spec = FLAG_BY_NAME.get(name);
    if (spec === undefined) throw new Error(`no flag ${name}`);
    return this.values.get(name) ?? spec.fallback;
  }

  list(name: string): readonly string[] {
    return this.text(name)
      .split(',')
      .map((one) => one.trim())
      .filter((one) => one !== '');
  }

  urls(name: string): readonly string[] {
    const urls = [...new Set(this.list(name).map((url) => normalizedUrl(url)))];
    for (const url of urls) checkUrl(name, url);
    return urls;
  }

  bool(name: string): boolean {
    const text = this.text(name);
    const value = booleanOf(text);
    if (value !== undefined) return value;
    throw new ConfigError(
      `invalid boolean value ${JSON.stringify(text)} for --${name}: use true or false`,
      name,
    );
  }

  number(name: string, min = -Infinity): number {
    const text = this.text(name);
    const integer = integerOf(text);
    if (integer === undefined || integer >= 2n ** 64n) {
      throw new ConfigError(
        `invalid value ${JSON.stringify(text)} for --${name}: it must be ${wholeNumberHint(name, text)}`,
        name,
      );
    }
    // The largest integer of a type is a common way to say "unlimited".
    const value = Math.min(Number(integer), Number.MAX_SAFE_INTEGER);
    if (value < min) throw new ConfigError(`--${name} must be at least ${min}, not ${value}`);
    return value;
  }

  duration(name: string): number {
    const ms = durationMs(this.text(name));
    if (ms === undefined) {
      throw new ConfigError(
        `invalid value ${JSON.stringify(this.text(name))} for --${name}: it must be a duration such as 100ms, 5s or 2h`,
        name,
      );
    }
    return ms;
  }

  /** @param text the value, if it has been normalized */
  choice<const Choice extends string>(
    name: string,
    choices: readonly Choice[],
    text = this.text(name),
  ): Choice {
    const found = choices.find((choice) => choice === text);
    if (found === undefined) {
      const list = choices.map((choice) => JSON.stringify(choice)).join(', ');
      throw new ConfigError(
        `invalid value ${JSON.stringify(text)} for --${name}: it must be one of ${list}`,
        name,
      );
    }
    return found;
  }
}
