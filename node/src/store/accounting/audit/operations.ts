// The operations of a request as the audit policy matches them and as records list them.
import type { KeyChanges } from '../../../foundation/base/index.ts';
import type { Branch, KeyOperation } from '../../apply/index.ts';
import { rangeOf, type TextRange } from '../requests/key-range.ts';
import type { ApiMethod } from '../requests/methods.ts';
import { textOfKey } from './texts.ts';

export interface AuditedOperation extends TextRange {
  /**
   * The verbs that match it in a rule: its own first, then the request's, then `read` or `write`.
   */
  readonly verbs: readonly string[];
  readonly branch: Branch | undefined;
}

type Action = KeyOperation['action'];

const TXN_VERBS = {
  compare: ['compare', 'get', 'txn', 'read'],
  get: ['get', 'txn', 'read'],
  put: ['put', 'txn', 'write'],
  delete: ['delete', 'txn', 'write'],
} as const;

/** The lists are built once, because the policy caches its rules by list identity. */
export class MethodVerbs {
  readonly ofRequest: readonly string[];
  private readonly byAction: Readonly<Record<Action, readonly string[]>>;

  constructor({ verb, isReading }: ApiMethod) {
    const own = [verb, isReading ? 'read' : 'write'];
    // A rule for `put` or `delete` also matches the writes of locks and elections.
    const write = (action: Action): string[] => (action === verb ? own : [action, ...own]);
    this.ofRequest = own;
    this.byAction =
      verb === 'txn'
        ? TXN_VERBS
        : { compare: own, get: own, put: write('put'), delete: write('delete') };
  }

  of(action: Action): readonly string[] {
    return this.byAction[action];
  }

  readonly describe = (operation: KeyOperation): AuditedOperation => {
    const { key, end } = rangeOf(operation);
    return { key, end, verbs: this.byAction[operation.action], branch: operation.branch };
  };
}

/** Formats the `keys` field, with a leading comma. */
export function keysText(verb: string, operations: readonly AuditedOperation[]): string {
  if (operations.length === 0) return '';
  return `,"keys":[${operations.map((one) => operationText(verb, one)).join()}]`;
}

function operationText(verb: string, { key, end, verbs, branch }: AuditedOperation): string {
  const [own] = verbs;
  const range = end === '' ? '' : `,"rangeEnd":${textOfKey(end)}`;
  const kind = own === verb ? '' : `"op":"${own}",`;
  const place = branch === undefined ? '' : `,"branch":"${branch}"`;
  return `{${kind}"key":${textOfKey(key)}${range}${place}}`;
}

/**
 * Formats the `changed` and `changedCount` fields, with a leading comma. The count appears only if
 * the list is incomplete.
 */
export function changesText(
  { count, first }: KeyChanges,
  isShown: (key: string, action: Action) => boolean,
): string {
  const shown = first
    .map(({ key, isDelete }) => ({ key, action: isDelete ? 'delete' : 'put' }) as const)
    .filter(({ key, action }) => isShown(key, action))
    .map(({ key, action }) => `{"op":"${action}","key":${textOfKey(key)}}`);
  return `,"changed":[${shown.join()}]${shown.length === count ? '' : `,"changedCount":${count}`}`;
}
