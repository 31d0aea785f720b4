/** Opens direct connections between pals. Their offers and answers go over the link that they have. Shell. */
import type { PeerId } from '../../base/ids.ts';
import { withoutNames } from '../../transport/rtc/description.ts';
import type { End, Candidate } from '../../transport/rtc/description.ts';
import type { Connection, Transport } from '../../transport/transport.ts';
import type { DirectPort, Word } from './direct-agent.ts';

/** Peers that may meet us at once. Each meeting takes 30 s at most. */
const MAX_MEETINGS = 8;

export interface MeetingsPort {
  readonly meet: NonNullable<Transport['meet']>;
  /** Whether to show our addresses to this peer. */
  admits(peer: PeerId): boolean;
  /** Peers that tell us how others see us. */
  stun(): readonly Candidate[];
  /** Whether this peer takes the names that browsers give their addresses. Version 1 refuses an end with one. */
  knowsNames(peer: PeerId): boolean;
  tell(word: Word): void;
  /** There is a connection. `begins`: whether we begin the handshake. */
  opened(peer: PeerId, connection: Connection, begins: boolean): void;
}

interface Meeting {
  readonly number: number;
  readonly abort: AbortController;
  /** Takes the answer to our offer. */
  answered(end: End): void;
}

export class Meetings implements DirectPort {
  readonly #port: MeetingsPort;
  readonly #meetings = new Map<PeerId, Meeting>();
  #lastNumber = 0;

  constructor(port: MeetingsPort) {
    this.#port = port;
  }

  /** Tries to open a connection to a peer. Resolves when that is over, whether it succeeded or not. */
  async offer(peer: PeerId): Promise<void> {
    this.#lastNumber += 1;
    const number = this.#lastNumber;
    await this.#meet(peer, number, undefined);
  }

  told({ peer, number, end }: Word): string | undefined {
    const known = this.#meetings.get(peer);
    if (end.part === 'answer') {
      if (known?.number === number) known.answered(end);
      return undefined;
    }
    if (!this.#port.admits(peer)) return 'forbidden';
    if (known !== undefined || this.#meetings.size >= MAX_MEETINGS) return 'busy';
    void this.#meet(peer, number, end);
    return undefined;
  }

  refused(peer: PeerId): void {
    this.#meetings.get(peer)?.abort.abort('refused');
  }

  close(): void {
    for (const { abort } of this.#meetings.values()) abort.abort('closed');
  }

  async #meet(peer: PeerId, number: number, offer: End | undefined): Promise<void> {
    const abort = new AbortController();
    let answered: Meeting['answered'] = () => undefined;
    const answer = new Promise<End>((resolve) => (answered = resolve));
    this.#meetings.set(peer, { number, abort, answered });
    try {
      const connection = await this.#port.meet({
        stun: this.#port.stun(),
        remoteHost: offer?.candidates[0]?.host ?? '',
        signal: abort.signal,
        ...(offer !== undefined && { offer }),
        tell: async (end) => {
          this.#port.tell({ peer, number, end: this.#port.knowsNames(peer) ? end : withoutNames(end) });
          return offer === undefined ? answer : undefined;
        },
      });
      this.#port.opened(peer, connection, offer === undefined);
    } catch {
      // The link stays where it is.
    } finally {
      this.#meetings.delete(peer);
    }
  }
}
