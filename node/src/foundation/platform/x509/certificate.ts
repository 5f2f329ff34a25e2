// The fields of a certificate that chain building needs (RFC 5280, section 4.1).
import type { X509Certificate } from 'node:crypto';
import { contentOf, INTEGER, SEQUENCE, valuesIn, type DerValue } from './der.ts';

const BOOLEAN = 0x01;
const BIT_STRING = 0x03;
const OCTET_STRING = 0x04;
const OBJECT_IDENTIFIER = 0x06;
const VERSION = 0xa0;
const EXTENSIONS = 0xa3;

// Object identifiers are compared as the hex of their DER content.
const KEY_USAGE = '551d0f';
const SUBJECT_ALT_NAME = '551d11';
const BASIC_CONSTRAINTS = '551d13';
const CERTIFICATE_POLICIES = '551d20';
const EXTENDED_KEY_USAGE = '551d25';
const MAY_BE_CRITICAL = [
  KEY_USAGE,
  SUBJECT_ALT_NAME,
  BASIC_CONSTRAINTS,
  CERTIFICATE_POLICIES,
  EXTENDED_KEY_USAGE,
];
/** Name constraints, policy mappings and policy constraints. */
const CONSTRAINTS = ['551d1e', '551d21', '551d24'];

const KEY_CERT_SIGN = 0x04;
const USAGES = { server: '2b06010505070301', client: '2b06010505070302', any: '551d2500' };
/** RSA and ECDSA with SHA-256, SHA-384 or SHA-512, and Ed25519. */
const STRONG_SIGNATURE = /^(2a864886f70d01010[bcd]|2a8648ce3d04030[234]|2b6570)$/;
const RSA_PSS = '2a864886f70d01010a';
const SHA_2 = /^a0..30..060960864801650304020[123]/;

export type Role = 'server' | 'client';

export interface Certificate {
  readonly x509: X509Certificate;
  readonly issuer: Buffer;
  readonly subject: Buffer;
  readonly isVersion1: boolean;
  readonly isCa: boolean;
  /** How many intermediates may follow it. */
  readonly maxPathLength: number;
  /** The certificate's key usage, if it has one, includes signing certificates. */
  readonly maySign: boolean;
  /** What its extended key usage allows. */
  readonly roles: readonly Role[];
  readonly hasStrongSignature: boolean;
  /**
   * The certificate has constraints, or a critical extension, that this module does not evaluate.
   */
  readonly hasUnhandledExtension: boolean;
}

/** @throws Error if the certificate is malformed */
export function parseCertificate(x509: X509Certificate): Certificate {
  const [toBeSigned, algorithm] = sequenceIn(x509.raw);
  const fields = valuesIn(contentOf(toBeSigned, SEQUENCE));
  const isVersion1 = fields[0]?.tag !== VERSION;
  const [, , issuer, , subject] = fields.slice(isVersion1 ? 0 : 1);
  const extensions = extensionsOf(fields.find(({ tag }) => tag === EXTENSIONS));
  const basic = sequenceIn(extensions.get(BASIC_CONSTRAINTS)?.value);
  const pathLength = basic.find(({ tag }) => tag === INTEGER)?.content;
  const keyUsage = extensions.get(KEY_USAGE)?.value;
  const usageBits = keyUsage && contentOf(valuesIn(keyUsage)[0], BIT_STRING);
  const usages = sequenceIn(extensions.get(EXTENDED_KEY_USAGE)?.value).map(identifierOf);
  const allowsAll = usages.length === 0 || usages.includes(USAGES.any);
  return {
    x509,
    issuer: contentOf(issuer, SEQUENCE),
    subject: contentOf(subject, SEQUENCE),
    isVersion1,
    isCa: isTrue(basic[0]),
    maxPathLength: pathLength?.readIntBE(0, pathLength.length) ?? Infinity,
    maySign: usageBits === undefined || ((usageBits[1] ?? 0) & KEY_CERT_SIGN) !== 0,
    roles: (['server', 'client'] as const).filter(
      (role) => allowsAll || usages.includes(USAGES[role]),
    ),
    hasStrongSignature: isStrong(algorithm),
    hasUnhandledExtension: [...extensions].some(
      ([id, { isCritical }]) =>
        CONSTRAINTS.includes(id) || (isCritical && !MAY_BE_CRITICAL.includes(id)),
    ),
  };
}

function extensionsOf(
  field: DerValue | undefined,
): Map<string, { isCritical: boolean; value: Buffer }> {
  const extensions = new Map<string, { isCritical: boolean; value: Buffer }>();
  for (const extension of sequenceIn(field?.content)) {
    const parts = valuesIn(contentOf(extension, SEQUENCE));
    const id = identifierOf(parts[0]);
    if (extensions.has(id)) throw new Error('duplicate extension');
    const value = contentOf(parts.at(-1), OCTET_STRING);
    extensions.set(id, { isCritical: isTrue(parts[1]), value });
  }
  return extensions;
}

function isStrong(algorithm: DerValue | undefined): boolean {
  const [identifier, parameters] = valuesIn(contentOf(algorithm, SEQUENCE));
  const id = identifierOf(identifier);
  if (id !== RSA_PSS) return STRONG_SIGNATURE.test(id);
  return SHA_2.test(contentOf(parameters, SEQUENCE).toString('hex'));
}

function sequenceIn(bytes: Buffer | undefined): DerValue[] {
  return bytes === undefined ? [] : valuesIn(contentOf(valuesIn(bytes)[0], SEQUENCE));
}

function identifierOf(value: DerValue | undefined): string {
  return contentOf(value, OBJECT_IDENTIFIER).toString('hex');
}

function isTrue(value: DerValue | undefined): boolean {
  return value?.tag === BOOLEAN && value.content[0] === 0xff;
}
