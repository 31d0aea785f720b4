/**
 * The self-signed DTLS certificate of an `rtc://` address, for Node. It derives from a secret, so that its fingerprint,
 * which is part of the address, survives a restart. It does not authenticate the peer: the Noise handshake inside the
 * connection does.
 */
import { createHash, createPrivateKey, createPublicKey } from 'node:crypto';
import { p256 } from '@noble/curves/nist.js';

export interface Certificate {
  /** The X.509 certificate in PEM. `key` is its private key, also in PEM. */
  readonly certificate: string;
  readonly key: string;
  /** SHA-256 of the certificate. */
  readonly fingerprint: Buffer;
}

// X.509 (RFC 5280) in DER: each value is a tag, a length and bytes.
const SEQUENCE = 0x30;
const INTEGER_ONE = Buffer.of(0x02, 1, 1);
const ECDSA_WITH_SHA256 = der(SEQUENCE, Buffer.from('06082a8648ce3d040302', 'hex'));
/** The X.509 name `CN=hearsay` in DER, which is both the issuer and the subject. */
const NAME = der(
  SEQUENCE,
  der(0x31, der(SEQUENCE, Buffer.from('0603550403', 'hex'), der(0x0c, Buffer.from('hearsay')))),
);
/** The certificate never expires, because nobody checks its validity period. */
const VALIDITY = der(SEQUENCE, der(0x18, Buffer.from('20200101000000Z')), der(0x18, Buffer.from('99991231235959Z')));

/** Derives a P-256 key and its certificate deterministically. @param secret 32 bytes */
export function certificateFrom(secret: Uint8Array): Certificate {
  const { secretKey } = p256.keygen(
    createHash('sha512').update('hearsay/1 rtc').update(secret).digest().subarray(0, 48),
  );
  const [x, y] = [1, 33].map((start) =>
    Buffer.from(p256.getPublicKey(secretKey, false).subarray(start, start + 32)).toString('base64url'),
  );
  const key = createPrivateKey({
    key: { kty: 'EC', crv: 'P-256', d: Buffer.from(secretKey).toString('base64url'), x: x!, y: y! },
    format: 'jwk',
  });
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const facts = der(SEQUENCE, INTEGER_ONE, ECDSA_WITH_SHA256, NAME, VALIDITY, NAME, publicKey);
  // Noble signs deterministically. Node's ECDSA is randomised, which would change the fingerprint at each start.
  const signature = Buffer.from(p256.sign(facts, secretKey, { format: 'der' }));
  const certificate = der(SEQUENCE, facts, ECDSA_WITH_SHA256, der(0x03, Buffer.of(0), signature));
  return {
    certificate: `-----BEGIN CERTIFICATE-----\n${certificate.toString('base64').replace(/.{64}/g, '$&\n').trimEnd()}\n-----END CERTIFICATE-----\n`,
    key: key.export({ type: 'pkcs8', format: 'pem' }).toString(),
    fingerprint: createHash('sha256').update(certificate).digest(),
  };
}

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const value = Buffer.concat(parts);
  const length =
    value.length < 0x80
      ? [value.length]
      : value.length < 0x100
        ? [0x81, value.length]
        : [0x82, value.length >> 8, value.length & 0xff];
  return Buffer.concat([Buffer.of(tag, ...length), value]);
}
