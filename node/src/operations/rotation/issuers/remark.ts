// What the status says about a certificate.

export interface Remark {
  /** An error fails a deployment, a warning needs attention, and a notice is only shown. */
  readonly level: 'error' | 'warning' | 'notice';
  readonly message: string;
}
