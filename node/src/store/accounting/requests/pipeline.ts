// Every request passes through this pipeline as a ClientRequest: usage counting, then auditing,
// then limits. In this order, the audit log also records rejections.
import type { CallContext } from '../../../foundation/base/index.ts';
import {
  interceptMethod,
  observeError,
  type AccessControl,
  type CallObserver,
  type Registration,
} from '../../api/index.ts';
import { ClientRequest } from './client-request.ts';
import { methodOf, type ApiMethod } from './methods.ts';

type Eventually<T> = T | Promise<T>;

/** Optionally returns an observer for the rest of the call. Throws to reject the request. */
export type Stage = (request: ClientRequest) => Eventually<CallObserver | undefined>;

/** Builds a ClientRequest from one message of a call. */
export type Describe = (message: unknown) => Eventually<ClientRequest>;

export interface PipelineDeps {
  readonly access: Pick<AccessControl, 'isEnabled' | 'nameOf' | 'identify'>;
  readonly usage?: { count(request: ClientRequest): void } | undefined;
  readonly limits: { readonly isActive: boolean; admit: Stage };
  readonly audit?:
    | {
        requestsOf(method: ApiMethod): Stage;
        streamsOf(method: ApiMethod): (describe: Describe) => CallObserver | undefined;
      }
    | undefined;
}

export function withPipeline(registration: Registration, deps: PipelineDeps): Registration {
  const { usage, limits, audit } = deps;
  const method = methodOf(registration);
  if (registration.kind === 'bidiStream') {
    // Limits count watchers where they are opened, and never reject a lease renewal.
    if (audit === undefined) return registration;
    const follow = audit.streamsOf(method);
    return interceptMethod(registration, (call) =>
      follow((message) => describe(deps, method, call, message)),
    );
  }
  const record = audit?.requestsOf(method);
  const begin: Stage = (request) => {
    usage?.count(request);
    const recording = record?.(request);
    if (recording instanceof Promise) return recording.then((one) => admit(limits, request, one));
    return admit(limits, request, recording);
  };
  return interceptMethod(registration, (call, message) => {
    const request = describe(deps, method, call, message);
    return request instanceof Promise ? request.then(begin) : begin(request);
  });
}

function describe(
  { access, limits, audit }: PipelineDeps,
  method: ApiMethod,
  call: CallContext,
  message: unknown,
): Eventually<ClientRequest> {
  const request = new ClientRequest(method, call, message, access.nameOf(call));
  if (request.user !== '' || !access.isEnabled || (audit === undefined && !limits.isActive))
    return request;
  // Another member may have issued the token at an index that is not applied here yet.
  return access.identify(call).then(
    (identity) => {
      request.user = identity?.username ?? '';
      return request;
    },
    () => request,
  );
}

function admit(
  limits: PipelineDeps['limits'],
  request: ClientRequest,
  record: CallObserver | undefined,
): Eventually<CallObserver | undefined> {
  if (record === undefined) return limits.admit(request);
  try {
    const admission = limits.admit(request);
    if (!(admission instanceof Promise)) return combined(admission, record);
    return admission.then(
      (one) => combined(one, record),
      (error: unknown) => observeError(error, record),
    );
  } catch (error) {
    return observeError(error, record);
  }
}

/** Only the audit record can make a call wait. */
function combined(admission: CallObserver | undefined, record: CallObserver): CallObserver {
  if (admission === undefined) return record;
  return {
    responded(response) {
      admission.responded?.(response);
      record.responded?.(response);
    },
    completed(response) {
      void admission.completed(response);
      return record.completed(response);
    },
    failed(error) {
      void admission.failed(error);
      return record.failed(error);
    },
  };
}
