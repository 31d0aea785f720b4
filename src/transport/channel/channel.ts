/**
 * The secure channel over one connection: a handshake, then sealed frames of messages. Shell.
 * It has no timers. Its owner limits the time for the handshake and for closing, and sends pings.
 * Messages of one turn of the event loop share frames, which leave when the turn ends.
 */
import { assert } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { isBytes } from '../../base/util/is-bytes.ts';
import { atTurnEnd } from '../../base/util/turn-end.ts';
import { MAX_MESSAGE_BYTES } from '../transport.ts';
import type { Connection, ConnectionListener } from '../transport.ts';
import type { ChannelFault } from './fault.ts';
import { ChannelFrameReader, ChannelFrameWriter, MAX_CHANNEL_MESSAGE_BYTES } from './frames.ts';
import type { Control, Inbound } from './frames.ts';
import { AnsweringSide, DiallingSide } from './handshake.ts';
import type { HandshakeSide, HandshakeStep, Party } from './handshake.ts';
import { FIRST_VERSION, readRefusal } from './hello.ts';
import { NONE, TAG_BYTES } from './noise-state.ts';
import type { CipherState } from './noise-state.ts';

/** The channel calls these, but never from within a call to the channel. */
export interface ChannelListener {
  /**
   * The peer is authenticated and, if we dialled, has let us in. Comes once, before any message. To turn the peer away,
   * close the channel in this call.
   */
  onReady(peer: PeerId): void;
  /**
   * The listener may keep the bytes. They may be a view of a frame of up to 64 KiB, which then stays in memory with
   * them.
   */
  onMessage(message: Uint8Array): void;
  /** The peer goes on with its link here: the next message has that number. */
  onResume(number: number): void;
  /** A piece of what the peer gave to `sendParcel`. `leftBytes` follow. The listener may keep the bytes. */
  onParcel(label: Uint8Array, piece: Uint8Array, leftBytes: number): void;
  /** The peer has sent everything, and keeps reading until the connection closes. */
  onGoaway(reason: string): void;
  /** Comes once, as the last call. */
  onClose(fault: ChannelFault): void;
}

/** When to take a new key, whichever comes first. */
export interface RekeyAfter {
  readonly frames: number;
  /** Bytes of sealed frames. */
  readonly bytes: number;
}

/** After 2^16 frames or 1 GiB. */
export const REKEY_AFTER: RekeyAfter = Object.freeze({ frames: 2 ** 16, bytes: 2 ** 30 });

export interface ChannelOptions {
  /** Belongs to the channel from then on. */
  readonly connection: Connection;
  readonly party: Party;
  readonly dialled: boolean;
  /** A friend carries the connection, perhaps slowly. Then `bufferedBytes` also counts what is on its way. */
  readonly isCarried?: boolean;
  /** The peer that must answer our dial, if we know it. */
  readonly expected: PeerId | undefined;
  /** Wall clock for certificates: ms since 1970, a whole number. */
  readonly now: () => number;
  readonly listener: ChannelListener;
  /** Delays what comes over the connection until it is its turn. By default nothing waits. */
  readonly inTurn?: (listener: ConnectionListener) => ConnectionListener;
  /** For tests. Must be the same at both ends. @defaultValue {@link REKEY_AFTER} */
  readonly rekeyAfter?: RekeyAfter;
}

/**
 * handshake: not authenticated yet. admission: the dialler waits for the first frame, which says whether it was let in.
 * open: messages both ways. closing: we have sent everything and read nothing more. closed: the end.
 */
type State = 'handshake' | 'admission' | 'open' | 'closing' | 'closed';

/**
 * From this many on, we ask whether the peer has read them. More than a ping, or two idle peers would ping each other
 * for ever.
 */
const ASK_FROM_BYTES = 512;

/** One end of a channel. The dialling end says hello in its constructor. */
export class SecureChannel {
  readonly #options: ChannelOptions;
  readonly #connection: Connection;
  /**
   * Until the handshake is done. Its secrets must not live as long as the link, because the keys of all frames follow
   * from them.
   */
  #side: HandshakeSide | undefined;
  readonly #writer: ChannelFrameWriter;
  readonly #reader = new ChannelFrameReader();
  #state: State = 'handshake';
  #peer: PeerId | undefined;
  #version = FIRST_VERSION;
  #sending: FrameCipher | undefined;
  #receiving: FrameCipher | undefined;
  #frames = 0;
  #sentBytes = 0;
  #receivedBytes = 0;
  /** When we asked for an answer that has not come yet. */
  #askedAtMs: number | undefined;
  #rttMs: number | undefined;
  /** What we had sent then, and what the peer has read for sure. */
  #askedBytes = 0;
  #readBytes = 0;
  /** The parcel that is coming. Until all of it is here, the connection brings no frames. */
  #parcel: { readonly label: Uint8Array; leftBytes: number } | undefined;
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

  /** The newest version of the protocol that the peer speaks, once it is authenticated. */
  get version(): number {
    return this.#version;
  }

  get remoteHost(): string {
    return this.#connection.remoteHost;
  }

  /** Frames received so far, as a sign of life. */
  get frames(): number {
    return this.#frames;
  }

  /** Bytes of sealed messages so far, and of the handshake. */
  get sentBytes(): number {
    return this.#sentBytes;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  /** The latest round trip: that of the handshake, then of each ping. */
  get rttMs(): number | undefined {
    return this.#rttMs;
  }

  /**
   * Bytes given to `send` that the system has not taken yet. If a friend carries the connection: that the peer has not
   * read.
   */
  get bufferedBytes(): number {
    return (
      this.#writer.bytes +
      (this.#options.isCarried === true ? this.#sentBytes - this.#readBytes : this.#connection.bufferedBytes)
    );
  }

  /**
   * Sends a message of at most {@link MAX_CHANNEL_MESSAGE_BYTES}, in one part or two. Does nothing after `goaway` or
   * the end.
   */
  send(message: Uint8Array, rest: Uint8Array = NONE): void {
    assert(message.length + rest.length <= MAX_CHANNEL_MESSAGE_BYTES, 'a message has at most 1 MiB and 4 KiB');
    if (this.#state !== 'open' || this.#saidGoaway) return;
    this.#writer.addMessage(message, rest);
    this.#flushLater();
  }

  /**
   * Sends bytes beside the frames, and copies none of them. The caller has sealed them, and the peer waits for them:
   * older nodes do not know parcels. Does nothing after `goaway` or the end.
   * @param label a few bytes by which the peer knows what comes
   */
  sendParcel(label: Uint8Array, parts: readonly Uint8Array[]): void {
    if (this.#state !== 'open' || this.#saidGoaway) return;
    this.#control({ type: 'parcel', length: parts.reduce((sum, { length }) => sum + length, 0), label });
    this.#flush();
    const most = this.#connection.safeMessageBytes ?? MAX_MESSAGE_BYTES;
    for (const part of parts)
      for (let at = 0; at < part.length; at += most) this.#sendNow(part.subarray(at, at + most));
    this.#askIfRead();
  }

  /** Asks the peer for a sign of life, unless it has yet to answer the last time. */
  ping(): void {
    if (this.#askedAtMs !== undefined) return;
    this.#asked();
    this.#control({ type: 'ping' });
  }

  /** Tells the peer that its link goes on here: the next message has that number. */
  resume(number: number): void {
    this.#control({ type: 'resume', number });
  }

  /** Reads nothing for now, or goes on reading. */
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

  /** Says goaway, sends everything buffered, and closes. Drops whatever still arrives. */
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

  // Receiving.

  #onMessage(message: Uint8Array): void {
    this.#receivedBytes += message.length;
    if (this.#state === 'closed' || this.#state === 'closing') return;
    if (this.#side !== undefined) {
      this.#onAnswer();
      return this.#perform(this.#side.receive(message, this.#options.now()));
    }
    if (this.#parcel !== undefined) return this.#onPiece(this.#parcel, message);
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

  #onPiece(parcel: { readonly label: Uint8Array; leftBytes: number }, piece: Uint8Array): void {
    this.#frames += 1;
    parcel.leftBytes -= piece.length;
    if (piece.length === 0 || parcel.leftBytes < 0) return this.#fail({ reason: 'bad-length' });
    if (parcel.leftBytes === 0) this.#parcel = undefined;
    this.#options.listener.onParcel(parcel.label, piece, parcel.leftBytes);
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

  #onHandshakeDone({ message, peer, version, send, receive }: HandshakeStep & { readonly type: 'done' }): void {
    const rekeyAfter = this.#options.rekeyAfter ?? REKEY_AFTER;
    this.#peer = peer;
    this.#version = version;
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

  /** If the first frame starts with a goaway, the peer refused us. Any other frame means that we are in. */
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
    if (inbound.type === 'parcel' && inbound.length > 0)
      this.#parcel = { label: inbound.label, leftBytes: inbound.length };
    if (inbound.type === 'pong') this.#onAnswer();
    // One pong a turn is enough for any number of pings.
    if (inbound.type !== 'ping' || this.#pongDue) return;
    this.#pongDue = true;
    this.#control({ type: 'pong' });
  }

  // Sending.

  /** Sends a message that the other end answers at once. */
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

  /** Over a friend, what the system has taken may still be far from the peer. */
  #askIfRead(): void {
    if (this.#options.isCarried === true && this.#sentBytes - this.#readBytes > ASK_FROM_BYTES) this.ping();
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

  // Ending.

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
 * Seals or opens the frames of one direction, in order. It takes a new key after a number of frames or bytes, which
 * both ends count alike.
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

  /** @returns `undefined` if the other end did not seal this. After that the direction is unusable. */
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
