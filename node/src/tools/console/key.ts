// Reads one key at the latest or an earlier revision.
import { formatId } from '../../foundation/base/ids.ts';
import type { KeyValue } from '../../foundation/client/index.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { KeyFacts, ValueResponse } from './messages.ts';
import type { Parameters } from './parameters.ts';
import { showValue } from './value.ts';

const FORMS = ['yaml', 'json', 'text', 'hex'] as const;

export async function keyResponse(
  parameters: Parameters,
  { reads, signal }: { readonly reads: ClusterReads; readonly signal: AbortSignal },
): Promise<ValueResponse> {
  const view = { ...(await reads.view()), revision: parameters.count('revision', 0) };
  const [kv] = (await reads.range(parameters.key('key'), { signal }, view)).kvs;
  if (kv === undefined) return view;
  const form = parameters.has('form') ? parameters.choice('form', FORMS) : undefined;
  const base64 = kv.value.toBase64();
  return { ...view, stored: { ...factsOf(kv), ...(await showValue(kv.value, form)), base64 } };
}

export function factsOf(kv: KeyValue): KeyFacts {
  const { key, value, lease, createRevision, modRevision, version } = kv;
  return {
    key: keyText(key),
    createRevision,
    modRevision,
    version,
    bytes: value.length,
    lease: lease === 0n ? '' : formatId(lease),
  };
}
