// Log lines and Events for the reconciler's actions.
import type { KitFile } from '../cluster-config/index.ts';
import type { EventReason, EventText } from '../kubernetes/index.ts';
import { caName } from './certificates.ts';
import { caCopySecret, secretNames } from './names.ts';
import { policyText } from './policy.ts';
import type { Action } from './step.ts';

export function textOf(action: Action, kit: KitFile): string {
  switch (action.kind) {
    case 'create-authority':
      return `create the CA in Secret ${kit.name}-ca`;
    case 'create-next-authority':
      return `create the next CA in Secret ${kit.name}-ca (${action.reason})`;
    case 'switch-authority':
      return `sign with the next CA in Secret ${kit.name}-ca`;
    case 'copy-ca':
      return action.pair.key === ''
        ? `remove the old CA's key from Secret ${caCopySecret(kit)}`
        : `copy the CA to Secret ${caCopySecret(kit)}, to sign its successor`;
    case 'link-ca':
      return `sign CA ${caName(action.ca)} with the old CA, for clients that do not reload ca.crt`;
    case 'announce-old-ca':
      return `CA rotation 2/3, find the clients that still use CA ${action.cas}`;
    case 'request-reissue':
      return `have cert-manager reissue Secret ${action.secret} (${action.reason})`;
    case 'record-ca':
      return `trust CA ${action.cas}`;
    case 'reinstate':
      return `reinstate the retired CA ${action.cas}`;
    case 'begin-rotation':
      return `CA rotation 1/3, trust both: add CA ${action.cas}${action.ending ?? ''}`;
    case 'activate-ca':
      return `CA rotation 2/3, reissue: switch to CA ${action.cas}`;
    case 'end-rotation':
      return `CA rotation 3/3, remove the old CA ${action.cas}`;
    case 'write-leaf':
      return `issue Secret ${secretNames(kit)[action.role]} (${action.reason})`;
    case 'write-bundle':
      return `update the trusted CAs in Secret ${secretNames(kit)[action.role]}`;
    case 'set-policy':
      if (action.from === action.policy)
        return `record the policy and the trusted CAs in ConfigMap ${kit.name}-tls`;
      return `set the policy in ConfigMap ${kit.name}-tls: ${policyText(action.policy)}`;
    case 'wait':
    case 'fail':
      return action.message;
    case 'done':
      return 'nothing';
  }
}

/** The Event for a completed action, if it has one. */
export function eventOf(action: Action, kit: KitFile): EventText | undefined {
  const event = (reason: EventReason, message: string): EventText => ({ reason, message });
  switch (action.kind) {
    case 'create-authority':
      return event('CaCreated', `created the cluster CA in Secret ${kit.name}-ca`);
    case 'begin-rotation':
      return event(
        'RotationStarted',
        `CA rotation started: the new CA is ${action.cas}${action.ending ?? ''}`,
      );
    case 'activate-ca':
      return event(
        'TrustWidened',
        'both the old and the new CA are trusted; the new CA now issues certificates',
      );
    case 'end-rotation':
      return event(
        'LeavesReissued',
        'all certificates were reissued by the new CA; removing the old CA',
      );
    case 'write-leaf':
      return event(
        'CertificateIssued',
        `issued Secret ${secretNames(kit)[action.role]} (${action.reason})`,
      );
    case 'set-policy':
      if (action.from === action.policy) return undefined;
      return event('TlsModeChanged', `TLS policy changed: ${policyText(action.policy)}`);
    default:
      return undefined;
  }
}

export const ROTATION_DONE: EventText = {
  reason: 'RotationDone',
  message: 'CA rotation completed; the old CA is no longer trusted',
};
