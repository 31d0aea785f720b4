/**
 * The secure channel over one connection: a Noise handshake, then encrypted frames of messages
 * (docs/protocol/links.md#frames). The channel has no timers: its owner enforces the handshake and close timeouts, and
 * sends pings. Messages of one event-loop turn share frames, which are sent when the turn ends. I/O adapter.
 */
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { atTurnEnd } from '../../base/util/turn-end.ts';
import { MAX_MESSAGE_BYTES, type Connection, type ConnectionListener } from '../transport.ts';
import type { ChannelFault } from './failure-reasons.ts';
import {
  ChannelFrameReader,
  ChannelFrameWriter,
  MAX_CHANNEL_MESSAGE_BYTES,
  type Control,
  type Inbound,
} from './frames.ts';
import { AnsweringSide, DiallingSide, type HandshakeSide, type HandshakeStep, type Party } from './handshake.ts';
import { readRefusal } from './version-negotiation.ts';
import { NONE, TAG_BYTES, type CipherState } from './noise-state.ts';

/** Callbacks of a secure channel. They are never called synchronously from one of the channel's own methods. */
export interface ChannelListener {
  /** The peer is authenticated, and has accepted a dial. Called once, before any message. Close to refuse. */
  onReady(peer: PeerId): void;
  /** Delivers one message. The bytes may be retained, but may be a view of a frame of up to 64 KiB. */
  onMessage(message: Uint8Array): void;
  /** The peer has migrated its link to this channel. `number` is the sequence number of its next message. */
  onResume(number: number): void;
  /** Delivers a piece of a bulk transfer, of which `leftBytes` remain. The listener may retain the bytes. */
  onBulkPiece(label: Uint8Array, piece: Uint8Array, leftBytes: number): void;
  /** The peer sent goaway: it sends nothing more on this channel, but keeps reading until the connection closes. */
  onGoaway(reason: string): void;
  /** The peer has seen another process with this node's identity. */
  onTwin(): void;
  /** The channel has closed. Called exactly once, after all other callbacks. */
  onClose(fault: ChannelFault): void;
}

/** Thresholds for rekeying one direction of a channel. The first one reached applies. */
export interface RekeyAfter {
  readonly frames: number;
  /** The number of ciphertext bytes after which the cipher key is replaced. */
  readonly bytes: number;
}

/** Rekey after 2^16 frames or 1 GiB. */
export const REKEY_AFTER: RekeyAfter = Object.freeze({ frames: 2 ** 16, bytes: 2 ** 30 });

export interface ChannelOptions {
  /** The underlying connection. The channel takes ownership of it. */
  readonly connection: Connection;
  readonly party: Party;
  readonly dialled: boolean;
  /** Whether the connection is relayed, and so perhaps slow. Then `bufferedBytes` also counts bytes in flight. */
  readonly isRelayed?: boolean;
  /** The peer that must answer our dial, if we know it. */
  readonly expected: PeerId | undefined;
  /** Wall clock for certificates: ms since 1970, a whole number. */
  readonly now: () => number;
  readonly listener: ChannelListener;
  /** Wraps the connection's listener, so that a scheduler can delay reads. By default nothing is delayed. */
  readonly inTurn?: (listener: ConnectionListener) => ConnectionListener;
  /** Rekey thresholds, for tests. Must be the same at both ends. @defaultValue {@link REKEY_AFTER} */
  readonly rekeyAfter?: RekeyAfter;
}

/**
 * `handshake`: not authenticated yet. `admission`: the dialler waits for the first frame, which accepts or refuses it.
 * `closing`: this end has sent everything, and reads nothing more.
 */
type State = 'handshake' | 'admission' | 'open' | 'closing' | 'closed';

/**
 * Unacknowledged bytes on a relayed connection above which the channel pings, to learn that the peer has read them.
 * Larger than a ping, or two idle peers would ping each other for ever.
 */
const ASK_FROM_BYTES = 512;

/** One end of a secure channel. The dialling end sends its hello from the constructor. */
export class SecureChannel {
  readonly #options: ChannelOptions;
  readonly #connection: Connection;
  /** Dropped once the handshake is done: the keys of all frames derive from its secrets. */
  #side: HandshakeSide | undefined;
  readonly #writer: ChannelFrameWriter;
  readonly #reader = new ChannelFrameReader();
  #state: State = 'handshake';
  #peer: PeerId | undefined;
  #version = 0;
  #staticKey = '';
  #sending: FrameCipher | undefined;
  #receiving: FrameCipher | undefined;
  #frames = 0;
  #sentBytes = 0;
  #receivedBytes = 0;
  /** When the unanswered ping or handshake message was sent. */
  #askedAtMs: number | undefined;
  #rttMs: number | undefined;
  /** `#sentBytes` at the latest ping. The pong copies it to `#readBytes`, which the peer has surely read. */
  #askedBytes = 0;
  #readBytes = 0;
  /** The bulk transfer being received. Until it is complete, the connection delivers raw pieces and no frames. */
  #bulk: { readonly label: Uint8Array; leftBytes: number } | undefined;
  #isFlushDue = false;
  #pongDue = false;
  #saidGoaway = false;
  #fault: ChannelFault | undefined;

  constructor(options: ChannelOptions) {
    const { connection, party, dialled, expected } = options;
    this.#options = options;
    this.#connection = connection;
    const maxFrameBytes = (connection.safeMessageBytes ?? MAX_MESSAGE_BYTES) - TAG_BYTES;
    this.#writer = new ChannelFrameWriter(
      (frame) => this.#sendNow(this.#sending!.seal(frame, connection.scratch)),
      maxFrameBytes,
    );
    const side = dialled ? new DiallingSide(party, expected) : new AnsweringSide(party);
    this.#side = side;
    if (side instanceof DiallingSide) this.#ask(side.hello());
    const listener: ConnectionListener = {
      onMessage: (message) => this.#onMessage(message),
      onClose: (reason) => this.#onClose(reason),
    };
    connection.listen(options.inTurn?.(listener) ?? listener);
  }

  /** The peer at the other end, once it is authenticated. */
  get peer(): PeerId | undefined {
    return this.#peer;
  }

  /** The newest version of the link protocol that the peer speaks, once it is authenticated. */
  get version(): number {
    return this.#version;
  }

  /** The peer's Noise static key as text, once it is authenticated. */
  get staticKey(): string {
    return this.#staticKey;
  }

  get isProxied(): boolean {
    return this.#connection.isProxied === true;
  }

  get remoteHost(): string {
    return this.#connection.remoteHost;
  }

  /** Frames and pieces of bulk transfers received so far. The link core reads this as evidence of liveness. */
  get frames(): number {
    return this.#frames;
  }

  /** Bytes sent on the connection so far, including the handshake. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** Bytes that no pong has confirmed, including those that wait for the end of the turn. */
  get unreadBytes(): number {
    return this.#writer.bytes + this.#sentBytes - this.#readBytes;
  }

  /** The latest round-trip time, measured by the handshake and then by each ping. */
  get rttMs(): number | undefined {
    return this.#rttMs;
  }

  /**
   * Bytes given to `send` that the operating system has not taken yet. On a relayed connection, bytes that the peer has
   * not acknowledged.
   */
  get bufferedBytes(): number {
    return this.#options.isRelayed === true ? this.unreadBytes : this.#writer.bytes + this.#connection.bufferedBytes;
  }

  /**
   * Sends `message` followed by `rest` as one message of at most {@link MAX_CHANNEL_MESSAGE_BYTES}. Does nothing after
   * `goaway` or once the channel is closed.
   */
  send(message: Uint8Array, rest: Uint8Array = NONE): void {
    assert(message.length + rest.length <= MAX_CHANNEL_MESSAGE_BYTES, 'a message has at most 1 MiB and 4 KiB');
    if (this.#state !== 'open' || this.#saidGoaway) return;
    this.#writer.addMessage(message, rest);
    this.#flushLater();
  }

  /**
   * Sends a bulk transfer outside the frames, without copying. The caller must have encrypted the bytes, and the peer
   * must have requested them. Does nothing after `goaway` or once closed.
   * @param label a few bytes by which the peer identifies the transfer
   */
  sendBulk(label: Uint8Array, parts: readonly Uint8Array[]): void {
    if (this.#state !== 'open' || this.#saidGoaway) return;
    this.#control({ type: 'bulk', length: parts.reduce((sum, { length }) => sum + length, 0), label });
    this.#flush();
    const most = this.#connection.safeMessageBytes ?? MAX_MESSAGE_BYTES;
    for (const part of parts)
      for (let at = 0; at < part.length; at += most) this.#sendNow(part.subarray(at, at + most));
    this.#askIfRead();
  }

  /** Sends a ping, unless the previous one is still unanswered. */
  ping(): void {
    if (this.#askedAtMs !== undefined) return;
    this.#asked();
    this.#control({ type: 'ping' });
  }

  /** Tells the peer that the link has migrated to this channel. `number` is the sequence number of the next message. */
  resume(number: number): void {
    this.#control({ type: 'resume', number });
  }

  /** Tells the peer that another process has its identity. */
  warnOfTwin(): void {
    this.#control({ type: 'twin' });
  }

  /** Pauses or resumes reading from the connection. */
  hold(isHeld: boolean): void {
    if (isHeld) this.#connection.pause?.();
    else this.#connection.resume?.();
  }

  /** Tells the peer that we send nothing more. We keep reading. */
  goaway(reason: string): void {
    if (this.#saidGoaway) return;
    this.#control({ type: 'goaway', reason });
    this.#saidGoaway = true;
  }

  /** Sends goaway, flushes the buffer, and closes. Drops any message that still arrives. */
  close(reason: string): void {
    if (this.#state !== 'open') return this.terminate(reason);
    this.goaway(reason);
    this.#flush();
    this.#state = 'closing';
    this.#fault ??= { reason };
    this.#connection.close();
  }

  /** Closes at once, in any state. */
  terminate(reason: string): void {
    this.#end({ reason });
    this.#connection.terminate();
  }

  // The methods below handle the bytes that arrive on the connection.

  #onMessage(message: Uint8Array): void {
    this.#receivedBytes += message.length;
    if (this.#state === 'closed' || this.#state === 'closing') return;
    if (this.#side !== undefined) {
      this.#onAnswer();
      return this.#perform(this.#side.receive(message, this.#options.now()));
    }
    if (this.#bulk !== undefined) return this.#onPiece(this.#bulk, message);
    const refusal = this.#state === 'admission' ? readRefusal(message, this.#options.now()) : undefined;
    if (refusal !== undefined) return this.#fail(refusal);
    const frame = this.#receiving?.open(message);
    if (frame === undefined) return this.#fail({ reason: 'bad-seal' });
    this.#frames += 1;
    const read = this.#reader.read(frame);
    if (!read.ok) return this.#fail({ reason: read.reason });
    if (this.#state === 'admission' && !this.#admitted(read.inbound[0])) return;
    for (const inbound of read.inbound) this.#onInbound(inbound);
  }

  #onPiece(bulk: { readonly label: Uint8Array; leftBytes: number }, piece: Uint8Array): void {
    this.#frames += 1;
    bulk.leftBytes -= piece.length;
    if (piece.length === 0 || bulk.leftBytes < 0) return this.#fail({ reason: 'bad-length' });
    if (bulk.leftBytes === 0) this.#bulk = undefined;
    this.#options.listener.onBulkPiece(bulk.label, piece, bulk.leftBytes);
  }

  #perform(step: HandshakeStep): void {
    switch (step.type) {
      case 'reply':
        return this.#ask(step.message);
      case 'done':
        return this.#onHandshakeDone(step);
      case 'failed':
        if (step.refusal === undefined) return this.#fail(step.fault);
        this.#connection.send(step.refusal);
        this.#end(step.fault);
        return this.#connection.close();
    }
  }

  #onHandshakeDone({
    message,
    peer,
    version,
    remoteStatic,
    send,
    receive,
  }: HandshakeStep & { readonly type: 'done' }): void {
    const rekeyAfter = this.#options.rekeyAfter ?? REKEY_AFTER;
    this.#peer = peer;
    this.#version = version;
    this.#staticKey = String.fromCharCode(...remoteStatic);
    this.#side = undefined;
    this.#sending = new FrameCipher(send, rekeyAfter);
    this.#receiving = new FrameCipher(receive, rekeyAfter);
    if (message !== undefined) {
      this.#state = 'admission';
      return this.#ask(message);
    }
    this.#state = 'open';
    this.#options.listener.onReady(peer);
    // Tells the dialler that it was let in. If the listener just closed the channel, this sends nothing.
    this.#control({ type: 'pong' });
  }

  /** Opens the channel, unless the first frame starts with a goaway, which is a refusal. */
  #admitted(first: Inbound | undefined): boolean {
    if (first !== undefined && !isBytes(first) && first.type === 'goaway') {
      this.#fail({ reason: 'refused', detail: first.reason });
      return false;
    }
    this.#onAnswer();
    this.#state = 'open';
    if (this.#peer !== undefined) this.#options.listener.onReady(this.#peer);
    return true;
  }

  #onInbound(inbound: Inbound): void {
    // The listener may have closed this channel in answer to an earlier message.
    if (this.#state !== 'open') return;
    if (isBytes(inbound)) return this.#options.listener.onMessage(inbound);
    if (inbound.type === 'goaway') return this.#options.listener.onGoaway(inbound.reason);
    if (inbound.type === 'resume') return this.#options.listener.onResume(inbound.number);
    if (inbound.type === 'twin') return this.#options.listener.onTwin();
    if (inbound.type === 'bulk' && inbound.length > 0) this.#bulk = { label: inbound.label, leftBytes: inbound.length };
    if (inbound.type === 'pong') this.#onAnswer();
    // One pong per event-loop turn answers any number of pings.
    if (inbound.type !== 'ping' || this.#pongDue) return;
    this.#pongDue = true;
    this.#control({ type: 'pong' });
  }

  // The methods below write handshake messages, pings and frames to the connection.

  /** Sends a handshake message, which the peer answers at once, and starts measuring the round-trip time. */
  #ask(message: Uint8Array): void {
    this.#sendNow(message);
    this.#asked();
  }

  #asked(): void {
    this.#askedAtMs = performance.now();
    this.#askedBytes = this.#sentBytes;
  }

  #onAnswer(): void {
    if (this.#askedAtMs === undefined) return;
    this.#rttMs = performance.now() - this.#askedAtMs;
    this.#askedAtMs = undefined;
    this.#readBytes = this.#askedBytes;
    this.#askIfRead();
  }

  /** Pings for an acknowledgement on a relayed connection, where sent bytes may still be queued at the relay. */
  #askIfRead(): void {
    if (this.#options.isRelayed === true && this.#sentBytes - this.#readBytes > ASK_FROM_BYTES) this.ping();
  }

  #sendNow(message: Uint8Array): void {
    this.#sentBytes += message.length;
    this.#connection.send(message);
  }

  #control(control: Control): void {
    if (this.#state !== 'open' || this.#saidGoaway) return;
    this.#writer.addControl(control);
    this.#flushLater();
  }

  #flushLater(): void {
    if (!this.#isFlushDue) atTurnEnd(() => this.#isFlushDue && this.#flush());
    this.#isFlushDue = true;
  }

  #flush(): void {
    this.#isFlushDue = false;
    this.#pongDue = false;
    this.#writer.end();
    this.#askIfRead();
  }

  // The methods below close the channel.

  #fail(fault: ChannelFault): void {
    this.#end(fault);
    this.#connection.terminate();
  }

  #end(fault: ChannelFault): void {
    this.#state = 'closed';
    this.#fault ??= fault;
    this.#isFlushDue = false;
  }

  #onClose(reason: string): void {
    this.#end({ reason });
    this.#options.listener.onClose(this.#fault ?? { reason });
  }
}

/**
 * Encrypts or decrypts the frames of one direction, in order. Rekeys after a number of frames or bytes, which both ends
 * count alike.
 */
export class FrameCipher {
  readonly #cipher: CipherState;
  readonly #rekeyAfter: RekeyAfter;
  #frames = 0;
  #bytes = 0;

  constructor(cipher: CipherState, rekeyAfter: RekeyAfter) {
    this.#cipher = cipher;
    this.#rekeyAfter = rekeyAfter;
  }

  seal(frame: Uint8Array, scratch?: Uint8Array): Uint8Array {
    const sealed = this.#cipher.seal(frame, NONE, scratch);
    this.#count(sealed.length);
    return sealed;
  }

  /** Decrypts a frame. @returns `undefined` if authentication fails, after which the cipher is unusable */
  open(sealed: Uint8Array): Uint8Array | undefined {
    const frame = this.#cipher.open(sealed);
    if (frame !== undefined) this.#count(sealed.length);
    return frame;
  }

  #count(bytes: number): void {
    this.#frames += 1;
    this.#bytes += bytes;
    if (this.#frames < this.#rekeyAfter.frames && this.#bytes < this.#rekeyAfter.bytes) return;
    this.#cipher.rekey();
    this.#frames = 0;
    this.#bytes = 0;
  }
}
