/** The typed view of an agent under `withGossip`. Its stems have one of their own, `stemsOf`, for the lower layers. */
import type { WhyNot } from '../base/delivery-trace-types.ts';
import type { PeerId, RumorId } from '../base/ids.ts';
import type { GossipConfig } from './config.ts';
import type { HeldRoute } from './core/held-rumors.ts';
import type { Member } from './room/member-types.ts';
import {
  CONFIG_PEEK,
  HELD_PEEKS,
  HOLDING_PEEK,
  LATEST_PEEK,
  REFUSAL_PEEKS,
  ROOM_PEEK,
  type LatestMessage,
} from './saved/peek-paths.ts';

interface RoomView {
  readonly members: readonly Member[];
  readonly unconfirmed: number;
}

/** Each member reads the agent's present state, at a path that peek-paths.ts explains. */
export class GossipView {
  readonly #agent: { peek(path: string): unknown } | undefined;

  /** @param agent `undefined` if it is not running */
  constructor(agent: { peek(path: string): unknown } | undefined) {
    this.#agent = agent;
  }

  get config(): GossipConfig | undefined {
    return this.#agent?.peek(CONFIG_PEEK) as GossipConfig | undefined;
  }

  get isHolding(): boolean {
    return this.#agent?.peek(HOLDING_PEEK) === true;
  }

  get latest(): LatestMessage | undefined {
    return this.#agent?.peek(LATEST_PEEK) as LatestMessage | undefined;
  }

  get room(): RoomView | undefined {
    return this.#agent?.peek(ROOM_PEEK) as RoomView | undefined;
  }

  refusal(peer: PeerId): WhyNot | undefined {
    return this.#agent?.peek(REFUSAL_PEEKS.of(peer)) as WhyNot | undefined;
  }

  heldRoute(id: RumorId): HeldRoute | undefined {
    return this.#agent?.peek(HELD_PEEKS.of(id)) as HeldRoute | undefined;
  }
}
