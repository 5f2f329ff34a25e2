// config-keys.mjs CHECKOUT: prints every key, default and allowed value of the chart, cluster.yaml
// and the Pulumi program.
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { isKnownBreak } from './known-breaks.mjs';

const [checkout] = process.argv.slice(2);
const require = createRequire(`${checkout}/package.json`);
const lines = new Set();
function walk(path, schema = {}) {
  if (
    schema.default !== undefined &&
    schema.properties === undefined &&
    !path.endsWith('image.tag')
  )
    lines.add(`${path}: default ${JSON.stringify(schema.default)}`);
  for (const word of schema.enum ?? (schema.const === undefined ? [] : [schema.const]))
    lines.add(`${path}: takes ${JSON.stringify(word)}`);
  for (const type of [schema.type ?? []].flat())
    lines.add(`${path}: takes ${type === 'integer' ? 'number' : type}`);
  for (const [key, each] of Object.entries(schema.properties ?? {})) {
    lines.add(`${path}.${key}`);
    walk(`${path}.${key}`, each);
  }
  if (schema.items) walk(`${path}[]`, schema.items);
  for (const each of [...(schema.anyOf ?? []), ...(schema.oneOf ?? []), ...(schema.allOf ?? [])])
    walk(path, each);
}
walk('chart', JSON.parse(fs.readFileSync(`${checkout}/helm/binnacle/values.schema.json`, 'utf8')));
// Its directory differs between releases.
const [shapeFile] = fs.globSync('node/src/**/cluster-config/shape.ts', { cwd: checkout });
const { clusterShape } = await import(pathToFileURL(`${checkout}/${shapeFile}`));
walk(
  'cluster.yaml',
  require('zod').z.toJSONSchema(clusterShape, { io: 'input', unrepresentable: 'any' }),
);
const { config } = require('yaml').parse(fs.readFileSync(`${checkout}/infra/Pulumi.yaml`, 'utf8'));
walk('pulumi', { properties: config });
const promised = [...lines].filter((line) => !isKnownBreak(checkout, `removed: ${line}`));
fs.writeSync(1, `${promised.sort().join('\n')}\n`);
