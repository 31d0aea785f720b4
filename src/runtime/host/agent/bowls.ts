/**
 * Makes the context (`Bowl`) of each event. Plain objects, since wrappers copy them.
 */
import type { Bowl, Effect, Seen, Trust } from '../../../base/agent.ts';
import type { PeerId, RumorId } from '../../../base/ids.ts';
import type { Random } from '../../../base/random.ts';
import type { AgentStatePort } from '../state/agent-state.ts';

export interface BowlsPort extends AgentStatePort {
  readonly random: Random;
  readonly trust?: Trust | undefined;
  sign(message: Uint8Array): Uint8Array;
  isAdmin(peer: PeerId): boolean;
  seen(id: RumorId): Seen | undefined;
  tellers(id: RumorId): readonly PeerId[];
  /** See `Bowl.isFollowed`. */
  isFollowed(): boolean;
}

export class Bowls {
  readonly #agent: string;
  readonly #port: BowlsPort;
  readonly #check: (effects: readonly Effect[], handler: string) => readonly Effect[];
  /** By handler, so that all contexts share these functions. */
  readonly #checks: Map<string, Bowl['check']> = new Map();
  readonly #seen: Bowl['seen'];
  readonly #tellers: Bowl['tellers'];
  readonly #sign: Bowl['sign'];
  /** One frame can hold hundreds of rumors, so those of a turn share a context. */
  #reading: Bowl | undefined;

  constructor(
    agent: string,
    port: BowlsPort,
    check: (effects: readonly Effect[], handler: string) => readonly Effect[],
  ) {
    this.#agent = agent;
    this.#port = port;
    this.#check = check;
    this.#seen = (id) => port.seen(id);
    this.#tellers = (id) => port.tellers(id);
    this.#sign = (message) => port.sign(message);
  }

  of(src: PeerId, handler: string, saved: Bowl['saved'], run: object, now: number = this.#port.clock.now()): Bowl {
    const { our, limits, random, trust } = this.#port;
    return {
      our,
      src,
      now,
      agent: this.#agent,
      saved,
      admin: this.#port.isAdmin(src),
      run,
      random,
      trust,
      limits,
      seen: this.#seen,
      tellers: this.#tellers,
      sign: this.#sign,
      isFollowed: this.#port.isFollowed(),
      check: this.#checkOf(handler),
    };
  }

  forReading(saved: Bowl['saved'], run: object): Bowl {
    if (this.#reading?.run === run) return this.#reading;
    return (this.#reading = this.of(this.#port.our, 'readRumor', saved, run));
  }

  /** The rumors of this turn are read. The next ones get a new context. */
  endReading(): void {
    this.#reading = undefined;
  }

  #checkOf(handler: string): Bowl['check'] {
    let check = this.#checks.get(handler);
    if (check === undefined) {
      check = (effects) => this.#check(effects, handler);
      this.#checks.set(handler, check);
    }
    return check;
  }
}
