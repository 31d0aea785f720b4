/**
 * Parses WebRTC addresses, `rtc://<IP address>:<port>/<fingerprint>`, which may end in the path of a circuit relay,
 * such as `/to/<reservation id>`. Sans-I/O.
 */
import { HearsayError } from '../../base/errors.ts';
import { parseAddress } from '../address/address.ts';
import { pathSuffixIn } from '../address/url-paths.ts';
import { parseIp } from '../address/ip.ts';

export interface RtcAddress {
  readonly url: string;
  readonly host: string;
  readonly port: number;
  /** The SHA-256 hash of the listener's DTLS certificate, in base64url; "" if the address has no fingerprint. */
  readonly fingerprint: string;
  /** The relay path: `/wait`, `/to/<reservation id>` or "". */
  readonly relayPath: string;
}

const FORM = /^rtc:\/\/[^/]+(?:\/(?<fingerprint>[\w-]{43}))?(?<relayPath>\/.*)?$/;

/**
 * Parses an `rtc://` address.
 * @param use an address to dial must have a fingerprint
 * @throws HearsayError `HEARSAY_BAD_ADDRESS`
 */
export function rtcAddress(text: string, use: 'dial' | 'listen'): RtcAddress {
  const { url, host, port } = parseAddress(text);
  const { fingerprint = '', relayPath = '' } = FORM.exec(url)?.groups ?? {};
  const isWhole =
    url.startsWith('rtc://') &&
    parseIp(host) !== undefined &&
    port !== undefined &&
    relayPath === pathSuffixIn(url) &&
    (use === 'listen' || fingerprint !== '');
  if (isWhole) return { url, host, port, fingerprint, relayPath };
  const rule =
    use === 'dial'
      ? 'to be rtc://<IP address>:<port>/<fingerprint>, as the other node prints it'
      : 'to be an IP address and a port, such as rtc://0.0.0.0:7701';
  throw new HearsayError('HEARSAY_BAD_ADDRESS', { field: 'address', rule, value: text });
}
