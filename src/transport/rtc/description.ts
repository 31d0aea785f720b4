/** What the two ends of a WebRTC connection tell each other. Pure. */

/** Where one end may be found. */
export interface Candidate {
  /** An IP address, or see {@link isMdnsName}. */
  readonly host: string;
  readonly port: number;
}

/** One end of a connection, as the other one is told about it. */
export interface EndpointDescription {
  /** 4 to 256 characters of {@link ICE_TEXT}. */
  readonly name: string;
  /** 22 to 256 of them. */
  readonly password: string;
  /** SHA-256 of its certificate, in hex. */
  readonly fingerprint: string;
  /**
   * Its part in the exchange of descriptions. The one that answers begins the encryption (DTLS), because it is the
   * later one to be ready.
   */
  readonly part: 'offer' | 'answer';
  readonly candidates: readonly Candidate[];
}

/** How two peers that have a link agree on another connection. */
export interface HolePunchOptions {
  /** Friends who tell us how others see us (STUN), by name or IP address. */
  readonly stun: readonly Candidate[];
  /** Where the other end seems to be, for limits per address range. */
  readonly remoteHost: string;
  /** What the other end offers. Without it, we make the offer. */
  readonly offer?: EndpointDescription;
  /** Tells the other end about ours. Resolves with the answer to our offer. */
  tell(own: EndpointDescription): Promise<EndpointDescription | undefined>;
  readonly signal: AbortSignal;
}

/** Of each kind: our own addresses, and those that friends see. */
export const MAX_HOST_CANDIDATES = 6;
export const MAX_REFLEXIVE_CANDIDATES = 2;
export const MAX_CANDIDATES: number = MAX_HOST_CANDIDATES + MAX_REFLEXIVE_CANDIDATES;

/** What names and passwords are made of (RFC 8839, 5.4). */
export const ICE_TEXT: RegExp = /^[A-Za-z0-9+/]{4,256}$/;

const MDNS_NAME = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\.local$/;

/** Whether a browser hides its address behind this name. Only browsers in the same network can look it up. */
export function isMdnsName(host: string): boolean {
  return MDNS_NAME.test(host);
}

/** The same end for those who cannot look up such names. */
export function withoutMdnsCandidates(end: EndpointDescription): EndpointDescription {
  return { ...end, candidates: end.candidates.filter(({ host }) => !isMdnsName(host)) };
}
