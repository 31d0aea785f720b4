/** The rooms of one wrapped agent, which has one for each of its runs. */
import type { Bowl, Effect, Mark, Path } from '../../base/agent.ts';
import { ANSWER_POKE, ASK_POKE, HOLD_PATH, LINE_POKE, MEMBERS_PATH } from '../../marks/reserved-paths.ts';
import type { RoomOwner } from './room-port.ts';
import { Room, type RoomOptions } from './room.ts';

export class Rooms {
  readonly options: RoomOptions;
  /** What the rooms open to peers. */
  readonly pokes: readonly Mark[];
  readonly paths: readonly Path[];
  readonly #running = new WeakMap<object, Room>();

  constructor(options: RoomOptions) {
    const { presence, requests } = options;
    this.options = options;
    this.pokes = [...(presence ? [LINE_POKE] : []), ...(requests ? [ASK_POKE, ANSWER_POKE] : [])];
    this.paths = [...(presence ? [MEMBERS_PATH] : []), ...(requests ? [HOLD_PATH] : [])];
  }

  begin(owner: RoomOwner, bowl: Bowl): Room {
    const room = new Room(this.options, owner, bowl);
    this.#running.set(bowl.run, room);
    return room;
  }

  giveUp(run: object): readonly Effect[] {
    return this.#running.get(run)?.giveUp() ?? [];
  }

  stop(run: object): void {
    this.#running.get(run)?.stop();
  }
}
