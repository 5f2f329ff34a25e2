// Parses YAML as etcd does (go.yaml.in/yaml/v2): YAML 1.1 booleans and nulls, Go number literals,
// and the last of duplicate keys. Quoted scalars are always strings.
import { parseAllDocuments, visit, type ScalarTag } from 'yaml';
import { integerOf } from './go-integer.ts';

const tag = (name: string, test: RegExp, resolve: ScalarTag['resolve']): ScalarTag => ({
  tag: `tag:yaml.org,2002:${name}`,
  default: true,
  test,
  resolve,
});

const TAGS = [
  tag('null', /^(?:~|null|Null|NULL)?$/, () => null),
  tag('bool', /^(?:y|Y|yes|Yes|YES|true|True|TRUE|on|On|ON)$/, () => true),
  tag('bool', /^(?:n|N|no|No|NO|false|False|FALSE|off|Off|OFF)$/, () => false),
  tag('int', /^[-+]?\d[\da-zA-Z_]*$/, (text) => integerOf(text) ?? floatOf(text) ?? text),
  tag('float', /^[-+]?(?:\d[\d_]*)?\.?[\d_]*(?:[eE][-+]?\d+)?$/, (text) => floatOf(text) ?? text),
];

function floatOf(text: string): number | undefined {
  const plain = text.replaceAll('_', '');
  const isFloat = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/.test(plain);
  return isFloat ? Number(plain) : undefined;
}

export interface GoYaml {
  /** Strings, booleans, bigints, numbers, null, arrays and objects. */
  readonly content: unknown;
  /** The same, but every scalar is the string that the file has. */
  readonly written: unknown;
}

/**
 * Returns the first document.
 * @throws Error for invalid YAML
 */
export function parseGoYaml(text: string): GoYaml {
  const documents = parseAllDocuments(text, {
    schema: 'failsafe',
    customTags: TAGS,
    merge: true,
    uniqueKeys: false,
  });
  const first = 'empty' in documents ? undefined : documents[0];
  if (first === undefined) return { content: null, written: null };
  const [error] = first.errors;
  if (error !== undefined) throw error;
  const content: unknown = first.toJS();
  visit(first, {
    Scalar(place, scalar) {
      if (place !== 'key') scalar.value = scalar.source;
    },
  });
  return { content, written: first.toJS() };
}
