/**
 * The numbers of the kill run in a group: each node sends 1, 2, 3 and so on. A number is confirmed once `send` has
 * resolved.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import type { Group } from '../../../src/extensions/groups/group-types.ts';
import { hear, type Heard, type NodeState } from './numbers.ts';

export interface Numbered {
  readonly from: number;
  readonly n: number;
}

export class GroupNumbers {
  readonly #group: Group<Numbered>;
  readonly #from: number;
  readonly #notes: string;
  readonly #heard: Record<number, Heard> = {};
  #last = 0;

  /** @param notes a file for confirmed numbers. The node may lose one, but this must not forget it */
  constructor(group: Group<Numbered>, from: number, notes: string) {
    this.#group = group;
    this.#from = from;
    this.#notes = notes;
    if (existsSync(notes))
      this.#last = Math.max(0, ...readFileSync(notes, 'utf8').split('\n').slice(0, -1).map(Number));
    group.messages$.subscribe(({ data }) => {
      if (data.from === from) this.#last = Math.max(this.#last, data.n);
      this.#heard[data.from] = hear(this.#heard[data.from] ?? { upTo: 0, ahead: [], repeats: [] }, data.n);
    });
  }

  async say(): Promise<void> {
    const n = this.#last + 1;
    await this.#group.send({ from: this.#from, n });
    this.#last = n;
    appendFileSync(this.#notes, `${n}\n`);
  }

  state(): NodeState {
    return { last: this.#last, heard: this.#heard };
  }
}
