/**
 * NAT hole punching between pals, by WebRTC ICE. Offers and answers are signalled over the existing relayed link
 * (docs/protocol/links.md#direct-links). I/O adapter.
 */
import type { PeerId } from '../../base/ids.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { EndpointDescription, Candidate } from '../../transport/rtc/ice-dtls-parameters.ts';
import type { Connection, Transport } from '../../transport/transport.ts';
import type { SignallingPort, SignallingMessage } from './signalling-agent.ts';

/** The most concurrent hole-punching attempts. Further offers from peers are refused. An attempt takes 30 s at most. */
const MAX_ATTEMPTS = 8;
/** The most peers whose failure is remembered (our choice: the default of `maxLinks`). */
const MAX_FAILED = 256;

export interface HolePuncherPort {
  readonly meet: NonNullable<Transport['meet']>;
  /** Whether to accept an offer from this peer, which reveals this node's IP addresses to it. */
  admits(peer: PeerId): boolean;
  /** The STUN servers from which to learn this node's public address. */
  stun(): readonly Candidate[];
  signal(word: SignallingMessage): void;
  /** Called with a direct connection. `begins`: whether this node initiates the handshake. */
  opened(peer: PeerId, connection: Connection, begins: boolean): void;
}

interface Attempt {
  readonly number: number;
  readonly abort: AbortController;
  /** Receives the peer's answer to this node's offer. */
  answered(end: EndpointDescription): void;
}

export class HolePuncher implements SignallingPort {
  readonly #port: HolePuncherPort;
  readonly #attempts = new Map<PeerId, Attempt>();
  /** Peers whose last attempt failed. Both sides note that, since either one's STUN server may be slow. */
  readonly #failed = new Set<PeerId>();
  #lastNumber = 0;

  constructor(port: HolePuncherPort) {
    this.#port = port;
  }

  /** Makes one hole-punching attempt. Resolves when the attempt is over, whether it succeeded or not. */
  async offer(peer: PeerId): Promise<void> {
    this.#lastNumber += 1;
    const number = this.#lastNumber;
    await this.#attempt(peer, number, undefined);
  }

  received({ peer, number, end }: SignallingMessage): string | undefined {
    const known = this.#attempts.get(peer);
    if (end.part === 'answer') {
      if (known?.number === number) known.answered(end);
      return undefined;
    }
    if (!this.#port.admits(peer)) return 'forbidden';
    if (known !== undefined || this.#attempts.size >= MAX_ATTEMPTS) return 'busy';
    void this.#attempt(peer, number, end);
    return undefined;
  }

  refused(peer: PeerId): void {
    this.#attempts.get(peer)?.abort.abort('refused');
  }

  close(): void {
    for (const { abort } of this.#attempts.values()) abort.abort('closed');
  }

  async #attempt(peer: PeerId, number: number, offer: EndpointDescription | undefined): Promise<void> {
    const abort = new AbortController();
    let answered: Attempt['answered'] = () => undefined;
    const answer = new Promise<EndpointDescription>((resolve) => (answered = resolve));
    this.#attempts.set(peer, { number, abort, answered });
    try {
      const connection = await this.#port.meet({
        stun: this.#port.stun(),
        remoteHost: offer?.candidates[0]?.host ?? '',
        signal: abort.signal,
        isRetry: this.#failed.delete(peer),
        ...(offer !== undefined && { offer }),
        tell: async (end) => {
          this.#port.signal({ peer, number, end });
          return offer === undefined ? answer : undefined;
        },
      });
      this.#port.opened(peer, connection, offer === undefined);
    } catch {
      // The link stays relayed.
      keepNewest(this.#failed.add(peer), MAX_FAILED);
    } finally {
      this.#attempts.delete(peer);
    }
  }
}
