/**
 * The handshake of a secure channel, from the first byte until each direction has its cipher
 * (docs/protocol/links.md#handshake). It takes three messages of at most 1 KiB:
 *
 *     1. dialler → responder: the hello, which holds Noise message 1 (version-negotiation.ts)
 *     2. responder → dialler: Noise message 2, with a certificate
 *     3. dialler → responder: Noise message 3, with a certificate
 *
 * In its certificate, a node signs its Noise static key with its Ed25519 identity, which binds that key to its peer id.
 * The hello lists the dialler's link protocol versions. The responder appends to its certificate its own newest
 * version, or the dialler's if that is lower. Any other bytes after a certificate are reserved.
 *
 * The pattern is Noise XX, or XXpsk3 in a network with a password. Afterwards both sides have proved who they are, but
 * the dialler does not know yet whether the responder accepts the connection: the first encrypted frame tells it. This
 * code uses no sockets or clocks, and no message from a peer makes it throw.
 */
import { primitives } from '../../base/crypto/index.ts';
import { concat } from '../../base/util/concat.ts';
import type { PeerId } from '../../base/ids.ts';
import { CERTIFICATE_BYTES, verifyCertificate } from './static-key-certificate.ts';
import type { ChannelFault } from './failure-reasons.ts';
import {
  clockSkewRefusal,
  encodeHello,
  prologue,
  readHello,
  readRefusal,
  VERSION,
  VERSIONS,
  WRONG_KEY_REFUSAL,
  type NetworkKey,
} from './version-negotiation.ts';
import { Handshake, XX, XXpsk3, type CipherState } from './noise.ts';
import { KEY_BYTES, NONE } from './noise-state.ts';

/** Longest message before both sides are authenticated, in bytes. */
const MAX_HANDSHAKE_BYTES = 1024;

/** The identity and keys with which this node takes part in a handshake. */
export interface Party {
  readonly self: PeerId;
  readonly network: NetworkKey;
  /** The X25519 static secret key, 32 bytes. */
  readonly staticSecret: Uint8Array;
  /** A certificate in which the Ed25519 identity signs the Noise static key, which binds that key to the peer id. */
  readonly certificate: Uint8Array;
}

/** The secure channel's next step after a handshake message from the peer. */
export type HandshakeStep =
  | { readonly type: 'reply'; readonly message: Uint8Array }
  /** The peer is authenticated. The dialler still has to send `message`. */
  | {
      readonly type: 'done';
      readonly message: Uint8Array | undefined;
      readonly peer: PeerId;
      /** The newest link protocol version that the peer speaks. */
      readonly version: number;
      readonly remoteStatic: Uint8Array;
      readonly send: CipherState;
      readonly receive: CipherState;
    }
  /** The handshake failed. The channel sends the refusal, if there is one, in the clear. */
  | { readonly type: 'failed'; readonly fault: ChannelFault; readonly refusal: Uint8Array | undefined };

/** One side of a handshake. */
export interface HandshakeSide {
  receive(message: Uint8Array, nowMs: number): HandshakeStep;
}

/** The initiator of the handshake. */
export class DiallingSide implements HandshakeSide {
  readonly #party: Party;
  readonly #expected: PeerId | undefined;
  readonly #versions: Uint8Array;
  readonly #handshake: Handshake;

  /**
   * @param expected the peer that must answer. Any other peer learns only that somebody dialled.
   * @param versions the link protocol versions to offer. Tests use this to dial as other releases do
   */
  constructor(party: Party, expected: PeerId | undefined, versions: Uint8Array = VERSIONS) {
    this.#party = party;
    this.#expected = expected;
    this.#versions = versions;
    this.#handshake = newHandshake(party, true, versions);
  }

  /** Writes the first message of the handshake. Call this once. */
  hello(): Uint8Array {
    return encodeHello(this.#party.network, this.#handshake.writeMessage(NONE), this.#versions);
  }

  receive(message: Uint8Array, nowMs: number): HandshakeStep {
    const refusal = readRefusal(message, nowMs);
    if (refusal !== undefined) return { type: 'failed', fault: refusal, refusal: undefined };
    const payload = message.length > MAX_HANDSHAKE_BYTES ? undefined : this.#handshake.readMessage(message);
    if (payload === undefined) return failed('not-hearsay');
    const verdict = judge(this.#party.self, payload, this.#handshake, nowMs);
    if (!verdict.ok) return { type: 'failed', fault: verdict.fault, refusal: undefined };
    const { peer } = verdict;
    if (this.#expected !== undefined && peer !== this.#expected) return failed('wrong-peer');
    const last = this.#handshake.writeMessage(this.#party.certificate);
    const version = payload[CERTIFICATE_BYTES] ?? 0;
    const { remoteStatic = NONE } = this.#handshake;
    return { type: 'done', message: last, peer, version, remoteStatic, ...this.#handshake.split() };
  }
}

/** The responder of the handshake. */
export class AnsweringSide implements HandshakeSide {
  readonly #party: Party;
  /** One for each accepted key. The key enters with message 3, so until then all write the same bytes. */
  #handshakes: readonly Handshake[] = [];
  #version = 0;

  constructor(party: Party) {
    this.#party = party;
  }

  receive(message: Uint8Array, nowMs: number): HandshakeStep {
    if (message.length > MAX_HANDSHAKE_BYTES) return failed('not-hearsay');
    return this.#handshakes.length === 0 ? this.#onHello(message) : this.#onProof(message, nowMs);
  }

  #onHello(message: Uint8Array): HandshakeStep {
    const hello = readHello(this.#party.network, message);
    if (!hello.ok) return { type: 'failed', fault: hello.fault, refusal: hello.refusal };
    const { certificate, network } = this.#party;
    const ephemeral = primitives().randomBytes(KEY_BYTES);
    this.#handshakes = [network.key, ...(network.otherKeys ?? [])].map((key) =>
      newHandshake({ ...this.#party, network: { ...network, key } }, false, hello.offered, ephemeral),
    );
    if (this.#handshakes.some((one) => one.readMessage(hello.noise) === undefined)) return failed('not-hearsay');
    this.#version = hello.offered.at(-1)!;
    const payload = concat([certificate, Uint8Array.of(Math.min(VERSION, this.#version))]);
    return { type: 'reply', message: this.#handshakes.map((one) => one.writeMessage(payload))[0]! };
  }

  #onProof(message: Uint8Array, nowMs: number): HandshakeStep {
    const payloads = this.#handshakes.map((one) => one.readMessage(message));
    const at = payloads.findIndex((one) => one !== undefined);
    const [handshake, payload] = [this.#handshakes[at], payloads[at]];
    if (handshake === undefined || payload === undefined)
      return this.#party.network.key === undefined ? failed('not-hearsay') : failed('wrong-key', WRONG_KEY_REFUSAL);
    const verdict = judge(this.#party.self, payload, handshake, nowMs);
    if (!verdict.ok) return failed(verdict.fault.reason, verdict.fault.clocks && clockSkewRefusal(nowMs));
    const { remoteStatic = NONE } = handshake;
    return {
      type: 'done',
      message: undefined,
      peer: verdict.peer,
      version: this.#version,
      remoteStatic,
      ...handshake.split(),
    };
  }
}

function newHandshake(
  { network, staticSecret }: Party,
  initiator: boolean,
  offered: Uint8Array,
  ephemeralSecret?: Uint8Array,
): Handshake {
  const common = {
    initiator,
    prologue: prologue(network, offered),
    staticSecret,
    ...(ephemeralSecret && { ephemeralSecret }),
  };
  return network.key === undefined
    ? new Handshake({ pattern: XX, ...common })
    : new Handshake({ pattern: XXpsk3, psk: network.key, ...common });
}

type Judged = { readonly ok: true; readonly peer: PeerId } | { readonly ok: false; readonly fault: ChannelFault };

/** Verifies the certificate at the start of a handshake payload, and refuses a connection to this node itself. */
function judge(self: PeerId, payload: Uint8Array, { remoteStatic = NONE }: Handshake, nowMs: number): Judged {
  const verdict = verifyCertificate(payload.subarray(0, CERTIFICATE_BYTES), remoteStatic, nowMs);
  if (verdict.ok) return verdict.peer === self ? { ok: false, fault: { reason: 'self' } } : verdict;
  if (verdict.reason !== 'clock-skew') return { ok: false, fault: { reason: 'bad-certificate' } };
  // The peer dated its certificate by its own clock, so that date is the best estimate of the peer's time.
  return { ok: false, fault: { reason: 'clock-skew', clocks: { oursMs: nowMs, theirsMs: verdict.notBeforeMs } } };
}

function failed(reason: string, refusal?: Uint8Array): HandshakeStep {
  return { type: 'failed', fault: { reason }, refusal };
}
