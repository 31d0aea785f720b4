/**
 * Refuses the releases 0.2 to 0.11, whose handshake is the same as 0.12's (docs/protocol/links.md#refused-releases). A
 * peer of link version 2 gets a Seek with malformed tags, which only those releases answer, and then a Join, which
 * every node declines. Until the first answer, its messages wait, and so does this node's greeting. This is no
 * security boundary: any peer can claim version 3. The file goes with link version 2, one release after 0.13.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import { tooOldError } from '../../../transport/channel/failure-reasons.ts';
import type { AnyLinks } from '../../../transport/links/links.ts';
import { decodeStrangers, NO_TOPIC } from '../overlays/overlay-codec.ts';
import { decodeMessage, encodeMessage, TOPIC_NAME_BYTES } from './messages.ts';

const AMBIGUOUS_VERSION = 2;
const UNUSED_TOPIC = 'ff'.repeat(TOPIC_NAME_BYTES);
/** Beyond either bound, a peer's messages stop waiting (our choice: far more than a greeting has). */
const MAX_HELD_MESSAGES = 1_024;
const MAX_HELD_BYTES = 2 ** 20;

type CheckedLinks = Pick<AnyLinks, 'isUp' | 'refuseAsTooOld' | 'send' | 'versionOf'>;
type Deliver = (peer: PeerId, message: Uint8Array) => void;

export interface ReleaseCheckOptions {
  readonly clock: Pick<Clock, 'after'>;
  readonly config: { readonly limits: Pick<NodeLimits, 'handshakeTimeoutMs'> };
}

/** The wait for a peer's answer. */
interface Hold {
  readonly messages: Uint8Array[];
  bytes: number;
  readonly callbacks: ((isRefused: boolean) => void)[];
  readonly cancelTimer: () => void;
}

export class ReleaseCheck {
  readonly #links: CheckedLinks;
  readonly #options: ReleaseCheckOptions;
  readonly #deliver: Deliver;
  /** The peers that have yet to answer. An answer counts also after its hold has ended. */
  readonly #asked = new Set<PeerId>();
  readonly #holds = new Map<PeerId, Hold>();

  constructor(links: CheckedLinks, options: ReleaseCheckOptions, deliver: Deliver) {
    this.#links = links;
    this.#options = options;
    this.#deliver = deliver;
  }

  /** Call it before anything else is sent on the link: the answer to an ordinary Seek must come later. */
  linkUp(peer: PeerId): void {
    if (this.#links.versionOf(peer) !== AMBIGUOUS_VERSION) return;
    const ask = (topic: string, message: object): boolean =>
      this.#links.send(peer, encodeMessage({ type: 'Overlay', topic, payload: encodePayload(message) }));
    ask(NO_TOPIC, { type: 'Seek', tags: 0 });
    ask(UNUSED_TOPIC, { type: 'Join', generation: 0, leaf: true, record: null });
    const { clock, config } = this.#options;
    const cancelTimer = clock.after(config.limits.handshakeTimeoutMs, () => this.#endHold(peer));
    this.#asked.add(peer);
    this.#holds.set(peer, { messages: [], bytes: 0, callbacks: [], cancelTimer });
  }

  /** Calls back once the peer's messages no longer wait, or its link has ended. */
  after(peer: PeerId, callback: (isRefused: boolean) => void): void {
    const hold = this.#holds.get(peer);
    if (hold === undefined) callback(false);
    else hold.callbacks.push(callback);
  }

  /** @throws HearsayError `HEARSAY_HANDSHAKE_FAILED` if the peer is refused meanwhile */
  async passed(peer: PeerId): Promise<void> {
    if (await new Promise((resolve) => this.after(peer, resolve))) throw tooOldError();
  }

  received(peer: PeerId, bytes: Uint8Array): void {
    if (!this.#asked.has(peer)) return this.#deliver(peer, bytes);
    const decoded = decodeMessage(bytes);
    const message = decoded.ok ? decoded.message : undefined;
    if (message?.type === 'Overlay') {
      if (message.topic === UNUSED_TOPIC) return this.#decide(peer, false);
      if (message.topic === NO_TOPIC && decodeStrangers(message.payload)?.type === 'Strangers')
        return this.#decide(peer, true);
    }
    const hold = this.#holds.get(peer);
    if (hold === undefined) return this.#deliver(peer, bytes);
    // A node begins with its address record. The reader of a personal link sends none, and answers nothing.
    const isBareLink = hold.messages.length === 0 && message?.type !== 'Record';
    // A view would retain its whole frame.
    hold.messages.push(new Uint8Array(bytes));
    hold.bytes += bytes.length;
    if (isBareLink || hold.messages.length > MAX_HELD_MESSAGES || hold.bytes > MAX_HELD_BYTES) this.#endHold(peer);
  }

  linkDown(peer: PeerId): void {
    this.#holds.get(peer)?.messages.splice(0);
    this.#decide(peer, false);
  }

  #decide(peer: PeerId, isRefused: boolean): void {
    this.#asked.delete(peer);
    if (isRefused) this.#links.refuseAsTooOld(peer);
    this.#endHold(peer, isRefused);
  }

  #endHold(peer: PeerId, isRefused = false): void {
    const hold = this.#holds.get(peer);
    if (hold === undefined) return;
    this.#holds.delete(peer);
    hold.cancelTimer();
    // Any message may end the link.
    for (const message of hold.messages) if (this.#links.isUp(peer)) this.#deliver(peer, message);
    for (const callback of hold.callbacks) callback(isRefused);
  }
}
