// Sends a TLS alert that tells a client why its certificate was rejected. Node.js verifies the
// certificate after the handshake and has no API for alerts, so the client would only see a broken
// connection. This builds the TLS 1.3 alert record (RFC 8446, 5.2 and 7.3) with the server's
// traffic key. The key is still unused, because our servers send no session tickets.
import { createCipheriv, createHmac, type CipherGCMTypes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Clock } from '../base/world.ts';

/** How long a rejected client has to read the alert. */
const LINGER_MS = 1_000;

const FATAL = 2;
const ALERT_RECORD = 21;
const TAG_BYTES = 16;

const BAD_CERTIFICATE = 42;
const CERTIFICATE_REVOKED = 44;
const CERTIFICATE_EXPIRED = 45;
const UNKNOWN_CA = 48;

/** Chooses the alert as Go's servers do. `reason` is OpenSSL's verification error, if any. */
function alertOf(reason: string | undefined): number {
  if (reason === 'CERT_REVOKED') return CERTIFICATE_REVOKED;
  if (reason === 'CERT_HAS_EXPIRED' || reason === 'CERT_NOT_YET_VALID') return CERTIFICATE_EXPIRED;
  const isUnknown = /^(?:UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)|SELF_SIGNED|DEPTH_ZERO)/;
  return isUnknown.test(reason ?? '') ? UNKNOWN_CA : BAD_CERTIFICATE;
}

interface TrafficCipher {
  readonly name: 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';
  readonly keyBytes: number;
  readonly hash: string;
}

const CIPHERS: Readonly<Record<string, TrafficCipher>> = {
  TLS_AES_128_GCM_SHA256: { name: 'aes-128-gcm', keyBytes: 16, hash: 'sha256' },
  TLS_AES_256_GCM_SHA384: { name: 'aes-256-gcm', keyBytes: 32, hash: 'sha384' },
  TLS_CHACHA20_POLY1305_SHA256: { name: 'chacha20-poly1305', keyBytes: 32, hash: 'sha256' },
};

export class TlsRefusal {
  private readonly socket: TLSSocket;
  private secret: Buffer | undefined;

  /** Must be created before the handshake. */
  constructor(socket: TLSSocket) {
    this.socket = socket;
    socket.on('keylog', this.onKey);
  }

  private readonly onKey = (line: Buffer): void => {
    const [label, , secret] = line.toString('latin1').trim().split(' ');
    if (label === 'SERVER_TRAFFIC_SECRET_0') this.secret = Buffer.from(secret ?? '', 'hex');
  };

  /** Call this when the client is accepted. */
  forget(): void {
    this.socket.off('keylog', this.onKey);
    this.secret = undefined;
  }

  /** Sends the alert and closes. With TLS 1.2, it only closes. `raw` is the underlying socket. */
  refuse(raw: Socket, reason: string | undefined, clock: Clock): void {
    const { socket, secret } = this;
    const cipher = socket.destroyed ? undefined : CIPHERS[socket.getCipher().name];
    this.forget();
    if (secret === undefined || cipher === undefined) {
      socket.destroy();
      return;
    }
    raw.end(alertRecord(secret, cipher, alertOf(reason)));
    // Drain the client's data. Unread data would reset the connection and could discard the alert.
    socket.on('data', () => {});
    const timer = clock.after(LINGER_MS, () => socket.destroy());
    socket.once('end', () => socket.destroy());
    socket.once('close', () => timer.cancel());
  }
}

/**
 * This is the first record under the traffic secret, so its sequence number is 0 and the nonce is
 * the IV.
 */
function alertRecord(secret: Buffer, cipher: TrafficCipher, alert: number): Buffer {
  const key = expanded(secret, cipher.hash, 'key', cipher.keyBytes);
  const nonce = expanded(secret, cipher.hash, 'iv', 12);
  const plain = Buffer.of(FATAL, alert, ALERT_RECORD);
  const head = Buffer.of(23, 3, 3, 0, plain.length + TAG_BYTES);
  const sealed = createCipheriv(cipher.name as CipherGCMTypes, key, nonce, {
    authTagLength: TAG_BYTES,
  });
  sealed.setAAD(head);
  return Buffer.concat([head, sealed.update(plain), sealed.final(), sealed.getAuthTag()]);
}

/** HKDF-Expand-Label with an empty context, for outputs up to one hash length. */
function expanded(secret: Buffer, hash: string, name: string, bytes: number): Buffer {
  const label = `tls13 ${name}`;
  const info = Buffer.concat([
    Buffer.of(0, bytes, label.length),
    Buffer.from(label),
    Buffer.of(0, 1),
  ]);
  return createHmac(hash, secret).update(info).digest().subarray(0, bytes);
}
