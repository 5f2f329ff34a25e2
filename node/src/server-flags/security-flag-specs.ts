// The server's TLS and authentication flags.
import { group, type FlagSpec } from './flag-group.ts';

export const SECURITY_FLAGS: readonly FlagSpec[] = [
  ...group('Security', [
    ['cert-file', 'string', '', 'Path to the TLS certificate file for serving clients.'],
    ['key-file', 'string', '', 'Path to the TLS key file for serving clients.'],
    [
      'client-cert-file',
      'string',
      '',
      'Path to a separate TLS certificate file for connecting as a client.',
    ],
    ['client-key-file', 'string', '', 'Path to the key file for --client-cert-file.'],
    ['client-cert-auth', 'bool', 'false', 'Require clients to present a valid TLS certificate.'],
    ['client-crl-file', 'string', '', 'Path to the certificate revocation list for clients.'],
    ['client-cert-allowed-hostname', 'list', '', 'Hostnames allowed in client certificates.'],
    [
      'trusted-ca-file',
      'string',
      '',
      'Path to the CA file for client certificates. If set, every client must present a certificate that it signed.',
    ],
    ['auto-tls', 'bool', 'false', 'Serve clients with a generated self-signed certificate.'],
    [
      'tls-dir',
      'string',
      '',
      'Directory containing policy.json, and server/ and peer/ with tls.crt, tls.key and ca.crt. Changes are applied without a restart.',
    ],
    ['peer-cert-file', 'string', '', 'Path to the TLS certificate file for peer traffic.'],
    ['peer-key-file', 'string', '', 'Path to the TLS key file for peer traffic.'],
    [
      'peer-client-cert-file',
      'string',
      '',
      'Path to a separate TLS certificate file for connecting to peers.',
    ],
    ['peer-client-key-file', 'string', '', 'Path to the key file for --peer-client-cert-file.'],
    ['peer-client-cert-auth', 'bool', 'false', 'Require peers to present a valid TLS certificate.'],
    ['peer-trusted-ca-file', 'string', '', 'Path to the CA file for peer certificates.'],
    ['peer-cert-allowed-cn', 'list', '', 'Common names allowed in peer certificates.'],
    ['peer-cert-allowed-hostname', 'list', '', 'Hostnames allowed in peer certificates.'],
    ['peer-auto-tls', 'bool', 'false', 'Serve peers with a generated self-signed certificate.'],
    ['peer-crl-file', 'string', '', 'Path to the certificate revocation list for peers.'],
    [
      'peer-skip-client-san-verification',
      'bool',
      'false',
      "Skip verification of the SAN field in peers' client certificates.",
    ],
    [
      'self-signed-cert-validity',
      'number',
      '1',
      'Validity of generated self-signed certificates, in years.',
    ],
    ['cipher-suites', 'list', '', 'Allowed TLS cipher suites, by Go or IANA name.'],
    ['tls-min-version', 'string', 'TLS1.2', 'Minimum TLS version: TLS1.2 or TLS1.3.'],
    ['tls-max-version', 'string', '', 'Maximum TLS version: TLS1.2 or TLS1.3.'],
    ['cors', 'list', '*', 'Origins allowed for cross-origin HTTP requests.'],
    [
      'host-whitelist',
      'list',
      '*',
      'Hostnames accepted in the Host header of HTTP requests without TLS.',
    ],
  ]),
  ...group('Auth', [
    [
      'auth-token',
      'string',
      'simple',
      'Token type: simple, or jwt,sign-method=…,priv-key=…,pub-key=…,ttl=….',
    ],
    ['bcrypt-cost', 'number', '10', 'Cost factor for bcrypt password hashing, from 4 to 31.'],
    [
      'auth-token-ttl',
      'number',
      '300',
      'Time after which an unused simple token expires, in seconds.',
    ],
  ]),
];
