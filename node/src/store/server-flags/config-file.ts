// Reads --config-file, which holds the flags as YAML. etcd ignores unknown keys, and many files
// still contain obsolete ones, so these are only logged. A key that is one typo away from a real
// one is an error, because the intended setting would be ignored silently. So is a key
// with which etcd and Binnacle would admit different clients or peers.
import { isOneEditAway, messageOf, misreadIn } from '../../foundation/base/index.ts';
import { readTextFileSync } from '../../foundation/platform/user-files.ts';
import { FLAG_BY_KEY, isUnsupportedRestriction, SECTIONS, tlsKeyOf } from './config-file-keys.ts';
import { booleanOf } from './flag-reader.ts';
import { FLAG_BY_NAME, type FlagSpec } from './flag-specs.ts';
import { ConfigError } from './flag-values.ts';
import { FORMER_FLAGS } from './former-flags.ts';
import { parseGoYaml, type GoYaml } from './go-yaml.ts';

const FORMER_BY_NAME = new Map(FORMER_FLAGS.map((flag) => [flag.name, flag]));

const EMPTY_MEANS_DEFAULT = /-urls$|^cors$|^host-whitelist$|^initial-cluster-state$/;

type Mapping = Readonly<Record<string, unknown>>;

export interface FileListeners {
  /** Called for each unrecognized key in the configuration file. */
  readonly onIgnoredKey?: (key: string) => void;
  /** Called if the configuration file sets nothing. Its path is '' for `--config-file=`. */
  readonly onEmptyFile?: (path: string) => void;
}

/** @throws ConfigError */
export function flagsFromFile(
  path: string,
  { onIgnoredKey, onEmptyFile }: FileListeners = {},
): Map<string, string> {
  const values = new Map<string, string>();
  const misplaced: Misplaced[] = [];
  const read = (section: string, content: Mapping, written: Mapping): void => {
    for (const [name, value] of Object.entries(content)) {
      // Keys are case-insensitive, as in Go's encoding/json.
      const key = `${section}${name.toLowerCase()}`;
      const flag = FLAG_BY_KEY.get(key);
      const spec = flag === undefined ? FORMER_BY_NAME.get(key) : FLAG_BY_NAME.get(flag);
      if (spec !== undefined) {
        if (value === null || (value === '' && EMPTY_MEANS_DEFAULT.test(key))) continue;
        const text = textOf(path, spec, value);
        if (flag !== undefined) rejectRewritten(path, spec, text, written[name]);
        const tlsKey = tlsKeyOf(spec.name);
        if (tlsKey !== undefined && section === '') misplaced.push({ name, text, tlsKey });
        else if ((values.get(spec.name) ?? text) === text) values.set(spec.name, text);
        else
          throw new ConfigError(
            `${path}: --${spec.name} is set twice, to different values; remove ${section}${name} or the other key`,
          );
      } else if (isUnsupportedRestriction(key) && String(value ?? '') !== '') {
        throw new ConfigError(
          `${path}: ${section}${name} is not supported, and ignoring it could admit connections that etcd rejects. Remove it, and restrict access with a dedicated CA, allowed-hostname or authentication`,
        );
      } else if (SECTIONS.has(key)) {
        const place = `${path}: ${key}`;
        if (value !== null)
          read(`${key}.`, mappingOf(place, value), mappingOf(place, written[name]));
      } else {
        rejectMisspelled(path, section, name);
        onIgnoredKey?.(`${section}${name}`);
      }
    }
  };
  const { content, written } = parseConfigFile(readConfigFile(path), path);
  const misread = misreadIn(content);
  if (misread !== undefined) throw new ConfigError(`${path}: ${misread}`);
  if (content !== null) read('', mappingOf(path, content), mappingOf(path, written));
  for (const one of misplaced) {
    if (isUnusedCertificate(one, values)) onIgnoredKey?.(one.name);
    else rejectIfEffective(path, one, values);
  }
  if (values.size === 0) onEmptyFile?.(path);
  // Unlike the command line, a file may set listen-client-urls without this key.
  const advertised = 'advertise-client-urls';
  const fallback = FLAG_BY_NAME.get(advertised)?.fallback;
  if (fallback !== undefined && !values.has(advertised)) values.set(advertised, fallback);
  return values;
}

/** A TLS key at the top level. */
interface Misplaced {
  readonly name: string;
  readonly text: string;
  readonly tlsKey: string;
}

const CLIENT_URL_FLAGS = ['listen-client-urls', 'listen-client-http-urls', 'listen-metrics-urls'];

function isUnusedCertificate({ tlsKey }: Misplaced, values: ReadonlyMap<string, string>): boolean {
  const usesTls = CLIENT_URL_FLAGS.some((flag) => /(https|unixs):/i.test(values.get(flag) ?? ''));
  return !usesTls && /^client-transport-security\.(client-)?(cert|key)-file$/.test(tlsKey);
}

/** Applying it would differ from etcd, and ignoring it would drop protection that was intended. */
function rejectIfEffective(
  path: string,
  { name, text, tlsKey }: Misplaced,
  values: ReadonlyMap<string, string>,
): void {
  const { name: flag, kind, fallback } = FLAG_BY_NAME.get(FLAG_BY_KEY.get(tlsKey)!)!;
  const applied = values.get(flag) ?? fallback;
  if (kind === 'bool' ? booleanOf(text) === booleanOf(applied) : text === applied) return;
  const [section, key] = tlsKey.split('.');
  throw new ConfigError(
    `${path}: ${name} is at the top level, where etcd ignores it, so it is unclear who may connect. To apply it, set ${key} in the section ${section} instead. To keep etcd's behavior, remove it`,
  );
}

function readConfigFile(path: string): string {
  try {
    return readTextFileSync(path, 'configuration');
  } catch (error) {
    throw new ConfigError(`cannot read the configuration file: ${messageOf(error)}`);
  }
}

function parseConfigFile(text: string, path: string): GoYaml {
  try {
    return parseGoYaml(text);
  } catch (error) {
    // The message quotes the line.
    const cause = misreadIn(String(error));
    throw new ConfigError(
      `${path} is not valid YAML: ${cause ? `${cause}. ` : ''}${String(error)}`,
    );
  }
}

function mappingOf(place: string, value: unknown): Mapping {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value };
  throw new ConfigError(`${place} must be a mapping of keys to values`);
}

function rejectMisspelled(path: string, section: string, name: string): void {
  const bare = (key: string): string => key.toLowerCase().replaceAll(/[-_ ]/g, '');
  const siblings = [...FLAG_BY_KEY.keys(), ...SECTIONS]
    .filter((key) => key.startsWith(section))
    .map((key) => key.slice(section.length));
  const meant = siblings.find((key) => isOneEditAway(bare(key), bare(name)));
  if (meant === undefined) return;
  const place = section === '' ? '' : ` in ${section.slice(0, -1)}`;
  throw new ConfigError(
    `${path}: unknown key ${JSON.stringify(name)}${place}; did you mean ${JSON.stringify(meant)}?`,
  );
}

function textOf(path: string, spec: Pick<FlagSpec, 'name' | 'kind'>, value: unknown): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  const isNumber = typeof value === 'number' || typeof value === 'bigint';
  // A bare number for a duration means nanoseconds, like Go's time.Duration in JSON.
  if (spec.kind === 'duration' && isNumber) return `${value}ns`;
  if (isNumber || typeof value === 'string' || typeof value === 'boolean') return String(value);
  throw new ConfigError(`${path}: ${spec.name} must be a single value`);
}

/** YAML reads `010` as 8, and `on` as true. The error omits the value, which can be a password. */
function rejectRewritten(
  path: string,
  { name, kind }: Pick<FlagSpec, 'name' | 'kind'>,
  text: string,
  written: unknown,
): void {
  if ((kind !== 'string' && kind !== 'list') || text === String(written)) return;
  throw new ConfigError(
    `${path}: the value of ${name} is not quoted, so YAML changes it into a number or a boolean. Put it in quotes`,
  );
}
