/** Counts the messages of one app that are among the group's unconfirmed data. */
import type { GroupHandle } from '../groups/api/group-handle.ts';
import { messageIn } from './app-message-codec.ts';

export class UnconfirmedEntries {
  readonly #group: GroupHandle;
  readonly #app: string;
  /** The app's unconfirmed sequence numbers up to `#scanned`, so that each entry is decoded once at most. */
  readonly #numbers: number[] = [];
  #scanned = 0;

  constructor(group: GroupHandle, app: string) {
    this.#group = group;
    this.#app = app;
  }

  get count(): number {
    const { our, apps, unconfirmedData } = this.#group.shell.core;
    const { confirmed } = unconfirmedData;
    const first = this.#numbers.findIndex((number) => number > confirmed);
    this.#numbers.splice(0, first < 0 ? Infinity : first);
    for (const entry of apps.log.by(our, Math.max(confirmed, this.#scanned))) {
      if (messageIn(this.#app, entry) !== undefined) this.#numbers.push(entry.number);
      this.#scanned = entry.number;
    }
    return this.#numbers.length;
  }
}
