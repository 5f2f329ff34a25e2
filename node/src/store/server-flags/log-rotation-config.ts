// Parses --enable-log-rotation and --log-rotation-config-json.
import { messageOf } from '../../foundation/base/index.ts';
import type { LogRotation } from '../../foundation/platform/index.ts';
import type { FlagReader } from './flag-reader.ts';
import { ConfigError } from './flag-values.ts';

const BYTES_PER_MEGABYTE = 1024 * 1024;
const DEFAULT_MAX_SIZE_MEGABYTES = 100;

const FLAG = 'log-rotation-config-json';

const WHOLE_NUMBER = { name: 'a whole number', fits: Number.isSafeInteger };
const BOOLEAN = { name: 'true or false', fits: (value: unknown) => typeof value === 'boolean' };

const TYPES = new Map([
  // Accepted, but the file name always comes from --log-outputs.
  ['filename', { name: 'a string', fits: (value: unknown) => typeof value === 'string' }],
  ['maxsize', WHOLE_NUMBER],
  ['maxage', WHOLE_NUMBER],
  ['maxbackups', WHOLE_NUMBER],
  ['localtime', BOOLEAN],
  ['compress', BOOLEAN],
]);

/**
 * Returns undefined if rotation is disabled.
 * @throws ConfigError
 */
export function logRotation(read: FlagReader): LogRotation | undefined {
  if (!read.bool('enable-log-rotation')) return undefined;
  const outputs = read.list('log-outputs');
  const files = outputs.filter((output) => !['default', 'stderr', 'stdout'].includes(output));
  if (files.length > 1 || (files.length === 0 && outputs.length <= 1))
    throw new ConfigError(
      `--enable-log-rotation rotates one file, but --log-outputs names ${files.length}; set --log-outputs to the path of one log file`,
    );
  const settings = settingsOf(parse(read.text(FLAG)));
  const number = (name: string): number => Number(settings.get(name) ?? 0);
  const maxSize = number('maxsize');
  if (maxSize < 0)
    throw invalid(`maxsize must be a non-negative number of megabytes, not ${maxSize}`);
  return {
    maxSizeBytes: (maxSize || DEFAULT_MAX_SIZE_MEGABYTES) * BYTES_PER_MEGABYTE,
    maxAgeDays: number('maxage'),
    maxBackups: number('maxbackups'),
    usesLocalTime: settings.get('localtime') === true,
    compresses: settings.get('compress') === true,
  };
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw invalid(`the value is not valid JSON (${messageOf(error)})`);
  }
}

/** Names are case-insensitive, null means unset, and unknown names are ignored. */
function settingsOf(config: unknown): Map<string, unknown> {
  if (typeof config !== 'object' || Array.isArray(config))
    throw invalid('the value must be a JSON object, such as {"maxsize": 100}');
  const settings = new Map<string, unknown>();
  for (const [key, value] of Object.entries(config ?? {})) {
    const type = TYPES.get(key.toLowerCase());
    if (type === undefined || value === null) continue;
    if (!type.fits(value))
      throw invalid(`${key} must be ${type.name}, not ${JSON.stringify(value)}`);
    settings.set(key.toLowerCase(), value);
  }
  return settings;
}

const invalid = (reason: string): ConfigError => new ConfigError(`--${FLAG}: ${reason}`, FLAG);
