// Display formats of a value. Nothing is rounded or reordered, because users base decisions on what
// they see.
import { textFromUtf8 } from '../../foundation/base/text.ts';
import { exactJson, yamlOf } from './exact-json.ts';
import type { StoredObject } from './kubernetes/decode.ts';
import type { Form, ShownValue } from './messages.ts';

/** A hex dump is five times as long as the value. */
const MAX_DUMPED_BYTES = 64 * 1024;
const MAX_SHOWN = 4_000_000;
/** The prefix of Kubernetes protobuf values (k8s.io/apimachinery: serializer/protobuf). */
const KUBERNETES = Buffer.from('k8s\0');
/** kube-apiserver's encryption at rest writes the provider and the name of its key first. */
const ENCRYPTED = /^k8s:enc:(\w+):v\d+:([!-9;-~]+):/;

const isKubernetes = (value: Uint8Array): boolean =>
  KUBERNETES.equals(value.subarray(0, KUBERNETES.length));

/** Returns undefined for other values and for unknown types. */
export async function kubernetesObjectOf(value: Uint8Array): Promise<object | undefined> {
  return isKubernetes(value) ? (await decoded(value)).object : undefined;
}

async function decoded(value: Uint8Array): Promise<StoredObject> {
  // Loaded on demand: the tables are large, and most clusters contain no Kubernetes data.
  const { decodeObject } = await import('./kubernetes/decode.ts');
  return decodeObject(value.subarray(KUBERNETES.length));
}

interface Forms extends Pick<ShownValue, 'type' | 'reason' | 'isKubernetes'> {
  /** Best first. */
  readonly forms: Partial<Record<Form, () => string>>;
}

const namesOf = ({ forms }: Forms): Form[] => Object.keys(forms) as Form[]; // it has no other keys

/** @param wanted falls back to the best format if unavailable */
export async function showValue(value: Uint8Array, wanted: Form | undefined): Promise<ShownValue> {
  const found = await formsOf(value);
  const forms = namesOf(found);
  const form = wanted !== undefined && forms.includes(wanted) ? wanted : forms[0]!;
  const isHex = form === 'hex';
  const text = isHex ? dump(value.subarray(0, MAX_DUMPED_BYTES)) : found.forms[form]!();
  const omitted = Math.max(0, isHex ? value.length - MAX_DUMPED_BYTES : text.length - MAX_SHOWN);
  return { ...found, forms, form, omitted, shown: text.slice(0, MAX_SHOWN) };
}

/**
 * Two different values, complete and in the best format in which they differ.
 * @returns in `isSubtle`, whether they look the same in their best format
 */
export async function differentTexts(
  old: Uint8Array,
  current: Uint8Array,
): Promise<{ before: string; after: string; isSubtle: boolean }> {
  const sides = [old, current].map(async (value) =>
    value.length > 0 ? formsOf(value) : undefined,
  );
  const [first, second] = await Promise.all(sides);
  const shared = namesOf(second ?? first!).filter((form) => !first || form in first.forms);
  for (const form of shared) {
    const [before = '', after = ''] = [first, second].map(
      (side) => side && `${side.forms[form]!()}\n`,
    );
    if (before !== after) return { before, after, isSubtle: form !== shared[0] };
  }
  throw new Error('the values are equal');
}

async function formsOf(value: Uint8Array): Promise<Forms> {
  const hex = (): string => dump(value);
  const [, provider, name] = ENCRYPTED.exec(Buffer.from(value.subarray(0, 300)).toString()) ?? [];
  if (provider !== undefined) {
    const reason = `This Kubernetes object is encrypted with ${provider} and the key ${name}. Read it with kubectl.`;
    return { forms: { hex }, reason, isKubernetes: true };
  }
  if (isKubernetes(value)) {
    const { object, ...about } = await decoded(value);
    const json = (): string => JSON.stringify(object, undefined, 2);
    const readable = object && { yaml: () => yamlOf(withoutManagers(object)), json };
    return { ...about, forms: { ...readable, hex }, isKubernetes: true };
  }
  const text = textFromUtf8(value);
  if (text === undefined) return { forms: { hex } };
  const plain = (): string => text;
  const object = objectOf(text);
  if (object === undefined) {
    // oxlint-disable-next-line no-control-regex -- control characters are invisible, so prefer hex
    const prefersHex = /[\0-\x08\x0e-\x1f]/.test(text);
    return { forms: prefersHex ? { hex, text: plain } : { text: plain, hex } };
  }
  const json = (): string => indented(text);
  const type = typeOf(object);
  const yaml = (): string => yamlOf(type === undefined ? object : withoutManagers(object));
  if (type !== undefined) return { forms: { yaml, json, text: plain, hex }, type };
  return { forms: { json, yaml, text: plain, hex } };
}

/** Only objects and arrays count as JSON. A bare number or word is shown as text. */
function objectOf(text: string): object | undefined {
  if (!/^\s*[{[]/.test(text)) return undefined;
  try {
    return exactJson(text) as object; // it starts with { or [
  } catch {
    return undefined;
  }
}

/** Recognizes custom resources, which Kubernetes stores as JSON. */
function typeOf(object: object): string | undefined {
  if (!('apiVersion' in object && 'kind' in object)) return undefined;
  const { apiVersion, kind } = object;
  return typeof apiVersion === 'string' && typeof kind === 'string'
    ? `${apiVersion} ${kind}`
    : undefined;
}

/** Hides managedFields, as kubectl does. The JSON format still shows them. */
function withoutManagers(object: object): object {
  if (!('metadata' in object) || typeof object.metadata !== 'object') return object;
  return { ...object, metadata: { ...object.metadata, managedFields: undefined } };
}

const TOKENS = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/** Pretty-prints JSON without changing how numbers and names are written. */
export function indented(json: string): string {
  let depth = 0;
  let text = '';
  let before = '';
  const line = (): string => `\n${'  '.repeat(depth)}`;
  for (const [token] of json.matchAll(TOKENS)) {
    const isEnd = token === '}' || token === ']';
    const isEmpty = isEnd && (before === '{' || before === '[');
    if (isEnd) depth--;
    if ((isEnd && !isEmpty) || (!isEnd && /^[{[,]$/.test(before))) text += line();
    text += token === ':' ? ': ' : token;
    if (token === '{' || token === '[') depth++;
    before = token;
  }
  return text;
}

/** Sixteen bytes per line, like `hexdump -C`. */
function dump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = Buffer.from(bytes.subarray(at, at + 16));
    const digits = row.toString('hex').replaceAll(/../g, '$& ').padEnd(48);
    const text = row.toString('latin1').replaceAll(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${digits} |${text}|`);
  }
  return lines.join('\n');
}
