/**
 * Writes and reads session descriptions (SDP). A peer's description is always generated here from validated values, so
 * no text from a peer reaches a native parser. Sans-I/O.
 */
import { assert } from '../../base/errors.ts';
import { parseIp } from '../address/ip.ts';
import {
  ICE_TEXT,
  isMdnsName,
  MAX_HOST_CANDIDATES,
  MAX_REFLEXIVE_CANDIDATES,
  type Candidate,
  type EndpointDescription,
} from './ice-dtls-parameters.ts';

const SETUP = { offer: 'actpass', answer: 'active' };

export function writeSdp({ name, password, fingerprint, part, candidates }: EndpointDescription): string {
  const isClean =
    ICE_TEXT.test(name) &&
    ICE_TEXT.test(password) &&
    /^[0-9a-f]{64}$/.test(fingerprint) &&
    candidates.every(({ host, port }) => isCandidateHost(host) && Number.isInteger(port));
  assert(isClean, 'only checked values are written into a session description');
  return [
    'v=0',
    'o=- 0 0 IN IP4 0.0.0.0',
    's=-',
    't=0 0',
    'm=application 9 UDP/DTLS/SCTP webrtc-datachannel',
    'c=IN IP4 0.0.0.0',
    'a=mid:0',
    `a=ice-ufrag:${name}`,
    `a=ice-pwd:${password}`,
    `a=fingerprint:sha-256 ${fingerprint.toUpperCase().match(/../g)?.join(':')}`,
    `a=setup:${SETUP[part]}`,
    'a=sctp-port:5000',
    'a=max-message-size:65536',
    ...candidates.map(({ host, port }, i) => `a=candidate:${i + 1} 1 UDP ${2 ** 24 - i} ${host} ${port} typ host`),
    'a=end-of-candidates',
    '',
  ].join('\r\n');
}

/** Extracts this endpoint's ICE and DTLS parameters from the SDP that the local WebRTC library produced. */
export function readOwnSdp(sdp: string, part: EndpointDescription['part']): EndpointDescription {
  const value = (name: string): string => new RegExp(`^a=${name}(\\S+)`, 'm').exec(sdp)?.[1] ?? '';
  const candidates = (kind: string, max: number): readonly Candidate[] =>
    Array.from(
      sdp.matchAll(new RegExp(`^a=candidate:\\S+ 1 UDP \\d+ (\\S+) (\\d+) typ ${kind}`, 'gim')),
      ([, host = '', port]) => ({ host, port: Number(port) }),
    )
      .filter(({ host }) => isCandidateHost(host))
      .slice(0, max);
  return {
    name: value('ice-ufrag:'),
    password: value('ice-pwd:'),
    fingerprint: value('fingerprint:sha-256 ').replaceAll(':', '').toLowerCase(),
    part,
    candidates: [...candidates('host', MAX_HOST_CANDIDATES), ...candidates('srflx', MAX_REFLEXIVE_CANDIDATES)],
  };
}

function isCandidateHost(host: string): boolean {
  return parseIp(host) !== undefined || isMdnsName(host);
}
