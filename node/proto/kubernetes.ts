// Generates node/src/tools/console/kubernetes/tables.ts, the field tables of the Kubernetes API,
// from its .proto files and Go struct tags.
//
//   node node/proto/kubernetes.ts 0.37.2      (needs Go, which fetches the two modules)
//
// It then decodes each of Kubernetes' encoding test fixtures and compares the result with the
// matching JSON file.
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import protobuf from 'protobufjs';

const TABLES = fileURLToPath(new URL('../src/tools/console/kubernetes/tables.ts', import.meta.url));
/** Packages, and `meta` types among the fixtures, that are never stored in etcd. */
const LEFT_OUT = /^(admission|authentication|authorization|imagepolicy|apidiscovery)\./;
const OF_META = /core\.v1\.(API\w+|\w+Options|Status|WatchEvent)\./;
const SCALARS: Readonly<Record<string, string>> = {
  string: 's',
  bool: 'b',
  double: 'd',
  bytes: 'y',
  int32: 'i',
  int64: 'i',
  uint32: 'i',
  uint64: 'i',
};

interface GoField {
  readonly json: string;
  readonly isOmittedWhenZero: boolean;
}

function moduleDirectory(path: string, version: string): string {
  const output = execFileSync('go', ['mod', 'download', '-json', `${path}@v${version}`], {
    encoding: 'utf8',
  });
  return (JSON.parse(output) as { Dir: string }).Dir;
}

/**
 * Shortens `k8s.io.api.core.v1` to `core.v1`, `k8s.io.apimachinery.pkg.apis.meta.v1` to `meta.v1`,
 * and `….pkg.runtime` to `runtime`.
 */
const shortName = (name: string): string =>
  name.replace(/^\.?k8s\.io\.(api\.|apimachinery\.pkg\.(apis\.|api\.|util\.)?)/, '');

/** The fields of a package's Go types, by type and number. */
function goFields(directory: string): Map<string, Map<number, GoField>> {
  const types = new Map<string, Map<number, GoField>>();
  for (const file of globSync('*.go', { cwd: directory })) {
    if (/^(generated|zz_|.*_test\.go)/.test(file)) continue;
    const text = readFileSync(join(directory, file), 'utf8');
    for (const [, name = '', body = ''] of text.matchAll(/^type (\w+) struct \{\n(.*?)^\}/gms)) {
      const fields = new Map<number, GoField>();
      const tagged = /^\s*(.*?)\s*`json:"([^"]*)" .*?protobuf:"\w+,(\d+),[^"]*"/gm;
      for (const [, declared = '', tag = '', number] of body.matchAll(tagged)) {
        const [json = '', ...options] = tag.split(',');
        const isPointer = declared.includes('*');
        const isOmittedWhenZero =
          options.includes('omitzero') || (options.includes('omitempty') && !isPointer);
        fields.set(Number(number), { json, isOmittedWhenZero });
      }
      types.set(name, fields);
    }
  }
  return types;
}

function typeText(type: string, home: string): string {
  const scalar = SCALARS[type];
  if (scalar !== undefined) return scalar;
  if (!type.includes('.')) return type;
  const at = type.lastIndexOf('.');
  const from = shortName(type.slice(0, at));
  return from === home ? type.slice(at + 1) : `${from}/${type.slice(at + 1)}`;
}

function fieldText(
  field: protobuf.Field,
  home: string,
  go: ReadonlyMap<number, GoField> | undefined,
): string {
  const { json = '-', isOmittedWhenZero = false } = go?.get(field.id) ?? {};
  const isInline = go?.get(field.id)?.json === '';
  const isList = field.repeated;
  const shape = field instanceof protobuf.MapField ? '%' : isList ? '*' : isInline ? '^' : '';
  // Kubernetes parses these bytes and shows them inline in the object.
  const isRaw = field.type === 'bytes' && /^(meta\.v1|runtime)$/.test(home);
  const type = isRaw ? 'r' : typeText(field.type, home);
  const isPlain = shape === '' && isOmittedWhenZero;
  const isBareList = go === undefined && isList && field.name === 'items';
  const name = isBareList ? '[]' : json === '-' || json === '' ? field.name : json;
  return `${field.id}:${name}:${shape}${type}${isPlain ? '?' : ''}`;
}

function packageTable(file: string): { name: string; text: string; group: string | undefined } {
  const { root, package: full = '' } = protobuf.parse(readFileSync(file, 'utf8'), {
    keepCase: true,
  });
  const name = shortName(full);
  const go = goFields(dirname(file));
  const namespace = root.lookup(full) as protobuf.Namespace; // the file has just declared it
  const messages = namespace.nestedArray.flatMap((message) => {
    if (!(message instanceof protobuf.Type) || message.name.endsWith('List')) return [];
    const fields = message.fieldsArray.map((field) => fieldText(field, name, go.get(message.name)));
    return `${message.name}=${fields.join(',')}`;
  });
  const register = globSync('register.go', { cwd: dirname(file) }).map((one) =>
    readFileSync(join(dirname(file), one), 'utf8'),
  );
  const group = /GroupName += "([^"]*)"/.exec(register.join())?.[1];
  return { name, text: messages.join(' '), group };
}

const [version = ''] = process.argv.slice(2);
const api = moduleDirectory('k8s.io/api', version);
const machinery = moduleDirectory('k8s.io/apimachinery', version);
const files = [api, machinery].flatMap((directory) =>
  globSync('**/generated.proto', { cwd: directory }).map((file) => join(directory, file)),
);
const tables = files
  .map(packageTable)
  .filter(({ name }) => !LEFT_OUT.test(name))
  .sort((a, b) => (a.name < b.name ? -1 : 1));
const groups = tables.flatMap(({ name, group }) => {
  const versionName = name.slice(name.indexOf('.') + 1);
  if (group === undefined || name.startsWith('meta.')) return [];
  return [[group === '' ? versionName : `${group}/${versionName}`, name]];
});
writeFileSync(
  TABLES,
  `// Generated by node/proto/kubernetes.ts from k8s.io/api and k8s.io/apimachinery ${version}, Copyright The Kubernetes Authors,
// Apache License 2.0. schema.ts reads it.

/** The package of each group and version. */
export const GROUPS: Readonly<Record<string, string>> = ${JSON.stringify(Object.fromEntries(groups))};

/** The messages of each package, with their fields: number, name in JSON and type. */
export const MESSAGES: Readonly<Record<string, string>> = {
${tables.map(({ name, text }) => `${JSON.stringify(name)}: ${JSON.stringify(text)},`).join('\n')}
};
`,
);
execFileSync('node_modules/.bin/prettier', ['--write', TABLES], { stdio: 'inherit' });

const { decodeObject } = await import('../src/tools/console/kubernetes/decode.ts');
const examples = globSync('testdata/HEAD/*.pb', { cwd: api }).filter((one) => {
  return !LEFT_OUT.test(one.replace('testdata/HEAD/', '')) && !OF_META.test(one);
});
const wrong = examples.filter((example) => {
  const { object } = decodeObject(readFileSync(join(api, example)).subarray(4));
  const wanted: unknown = JSON.parse(
    readFileSync(join(api, example.replace(/pb$/, 'json')), 'utf8'),
  );
  return !isDeepStrictEqual(object, wanted);
});
process.stdout.write(
  `${examples.length - wrong.length} of ${examples.length} examples are equal\n`,
);
for (const one of wrong) process.stdout.write(`differs: ${one}\n`);
if (wrong.length > 0) process.exitCode = 1;
