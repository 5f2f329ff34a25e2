// Errors from API server requests.

/** A request was rejected or could not be sent. Match on `reason`. */
export class KubernetesError extends Error {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  /**
   * The API's reason (NotFound, AlreadyExists, Conflict, Forbidden, …), or Unreachable, Timeout or
   * BadResponse.
   */
  readonly reason: string;
  /** The operation, such as `get configmaps default/binnacle-cluster`. */
  readonly operation: string;

  constructor(
    status: number,
    reason: string,
    message: string,
    operation: string,
    options?: ErrorOptions,
  ) {
    super(`${operation}: ${message} (${reason})`, options);
    this.name = 'KubernetesError';
    this.status = status;
    this.reason = reason;
    this.operation = operation;
  }
}

export function isKubernetesError(error: unknown, reason?: string): error is KubernetesError {
  return error instanceof KubernetesError && (reason === undefined || error.reason === reason);
}

const REASON_BY_STATUS: Readonly<Record<number, string>> = {
  400: 'BadRequest',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'NotFound',
  409: 'Conflict',
  422: 'Invalid',
  429: 'TooManyRequests',
  500: 'InternalError',
  503: 'ServiceUnavailable',
};

/** Converts a non-2xx response, whose body is usually a Status object. */
export function errorFromResponse(
  status: number,
  body: string,
  operation: string,
): KubernetesError {
  const fallback = REASON_BY_STATUS[status] ?? 'BadResponse';
  try {
    // Checked below.
    const { reason, message } = JSON.parse(body) as { reason?: unknown; message?: unknown };
    return new KubernetesError(
      status,
      typeof reason === 'string' && reason !== '' ? reason : fallback,
      typeof message === 'string' ? message : `HTTP status ${status}`,
      operation,
    );
  } catch {
    return new KubernetesError(
      status,
      fallback,
      `HTTP status ${status}: ${body.slice(0, 200)}`,
      operation,
    );
  }
}
