/**
 * Flush barriers between two nodes. One node asks, and the other acknowledges once it has processed all earlier
 * messages and its own watches on the asker are answered. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { NodeLimits } from '../../../base/limits.ts';
import type { NodeMessage } from './messages.ts';
import type { PeerOpenRequests } from './peer-open-requests.ts';

export interface BarriersPort {
  readonly clock: Clock;
  readonly limits: NodeLimits;
  /** A local barrier: calls back once all events that are queued now have been processed. */
  barrier(done: () => void): void;
  send(peer: PeerId, message: NodeMessage): void;
  /** A flush barrier, this node's request that the peer confirm all earlier messages, has completed or failed. */
  ended(peer: PeerId, session: PeerOpenRequests): void;
}

export class FlushBarriers {
  readonly #port: BarriersPort;

  constructor(port: BarriersPort) {
    this.#port = port;
  }

  /**
   * Asks the peer to confirm that it has processed all earlier messages. Calls `done` once it has, or with
   * `HEARSAY_TIMEOUT` after `pokeTimeoutMs`.
   */
  ask(peer: PeerId, session: PeerOpenRequests, done: (error?: HearsayError) => void): void {
    const number = session.number();
    const { pokeTimeoutMs } = this.#port.limits;
    const finish = (error?: HearsayError): void => {
      if (!session.barriers.delete(number)) return;
      cancel();
      done(error);
      this.#port.ended(peer, session);
    };
    const cancel = this.#port.clock.after(pokeTimeoutMs, () =>
      finish(
        new HearsayError('HEARSAY_TIMEOUT', {
          field: 'peer',
          message: `The peer did not answer within ${pokeTimeoutMs} ms (limits.pokeTimeoutMs).`,
          value: peer,
        }),
      ),
    );
    session.barriers.set(number, { finish, answered: false });
    this.#port.barrier(() => this.#port.send(peer, { type: 'Barrier', number }));
  }

  /** Asks again on a new link, since the last one may have lost the Barrier or its answer. One covers all. */
  repeat(peer: PeerId, session: PeerOpenRequests): void {
    const [number, barrier] = [...session.barriers].at(-1) ?? [];
    if (number === undefined || barrier?.answered === true) return;
    this.#port.barrier(() => this.#port.send(peer, { type: 'Barrier', number }));
  }

  /** Handles a peer's Barrier. If another arrives before the acknowledgement, one covers both. */
  asked(peer: PeerId, session: PeerOpenRequests, number: number): void {
    session.asked = number;
    session.isDrained = false;
    if (!session.isDraining) this.#drain(peer, session);
  }

  /** Waits for the events that were queued before a Barrier. Only one wait runs, however many Barriers come. */
  #drain(peer: PeerId, session: PeerOpenRequests): void {
    const number = session.asked;
    session.isDraining = true;
    this.#port.barrier(() => {
      session.isDraining = false;
      if (session.asked === undefined) return;
      if (session.asked !== number) return this.#drain(peer, session);
      session.isDrained = true;
      this.check(peer, session);
    });
  }

  /**
   * Acknowledges the peer's Barrier message if it is time to: the events queued before it are processed, and this
   * node's watches on the peer are answered.
   */
  check(peer: PeerId, session: PeerOpenRequests): void {
    const { asked } = session;
    if (asked === undefined || !session.isDrained || [...session.watches.values()].some(({ answered }) => !answered))
      return;
    session.asked = undefined;
    this.#port.send(peer, { type: 'BarrierAck', number: asked });
  }

  /** Handles a BarrierAck, which also covers all earlier Barriers. */
  answered(session: PeerOpenRequests, number: number): void {
    if (!session.barriers.has(number)) return;
    for (const [each, barrier] of [...session.barriers]) {
      if (!barrier.answered) this.#port.barrier(() => barrier.finish());
      barrier.answered = true;
      if (each === number) return;
    }
  }
}
