/** Opens direct connections between pals. Their offers and answers go over the link that they have. Shell. */
import type { PeerId } from '../../base/ids.ts';
import { withoutMdnsCandidates } from '../../transport/rtc/description.ts';
import type { EndpointDescription, Candidate } from '../../transport/rtc/description.ts';
import type { Connection, Transport } from '../../transport/transport.ts';
import type { SignallingPort, SignallingMessage } from './signalling-agent.ts';

/** Peers that may meet us at once. Each meeting takes 30 s at most. */
const MAX_ATTEMPTS = 8;

export interface HolePuncherPort {
  readonly meet: NonNullable<Transport['meet']>;
  /** Whether to show our addresses to this peer. */
  admits(peer: PeerId): boolean;
  /** Peers that tell us how others see us. */
  stun(): readonly Candidate[];
  /** Whether this peer takes the names that browsers give their addresses. Version 1 refuses an end with one. */
  acceptsMdnsNames(peer: PeerId): boolean;
  signal(word: SignallingMessage): void;
  /** There is a connection. `begins`: whether we begin the handshake. */
  opened(peer: PeerId, connection: Connection, begins: boolean): void;
}

interface Attempt {
  readonly number: number;
  readonly abort: AbortController;
  /** Takes the answer to our offer. */
  answered(end: EndpointDescription): void;
}

export class HolePuncher implements SignallingPort {
  readonly #port: HolePuncherPort;
  readonly #attempts = new Map<PeerId, Attempt>();
  #lastNumber = 0;

  constructor(port: HolePuncherPort) {
    this.#port = port;
  }

  /** Tries to open a connection to a peer. Resolves when that is over, whether it succeeded or not. */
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
        ...(offer !== undefined && { offer }),
        tell: async (end) => {
          this.#port.signal({
            peer,
            number,
            end: this.#port.acceptsMdnsNames(peer) ? end : withoutMdnsCandidates(end),
          });
          return offer === undefined ? answer : undefined;
        },
      });
      this.#port.opened(peer, connection, offer === undefined);
    } catch {
      // The link stays where it is.
    } finally {
      this.#attempts.delete(peer);
    }
  }
}
