/** Messages that say an earlier one of the same person anew, or take it back. Pure. */
import type { Entry } from './log.ts';

export class ChangeIndex {
  /** By the id of the message that they change. */
  readonly #all = new Map<string, Entry[]>();

  clear(): void {
    this.#all.clear();
  }

  /** @returns the id of the message that it changes, if it changes one */
  add(entry: Entry): string | undefined {
    const id = entry.changes?.id;
    if (id !== undefined) this.#all.set(id, [...(this.#all.get(id) ?? []), entry]);
    return id;
  }

  /** @returns as {@link add} */
  drop(entry: Entry): string | undefined {
    const id = entry.changes?.id;
    const others = this.#all.get(id ?? '')?.filter((one) => one !== entry) ?? [];
    if (id !== undefined && others.length > 0) this.#all.set(id, others);
    else if (id !== undefined) this.#all.delete(id);
    return id;
  }

  /**
   * The change of a message that counts: a take-back is final, and of edits the last one wins.
   * @param ids of the message and its copies
   * @param mayChange whether the change is by a device of the message's author
   */
  latest(ids: string | readonly string[], mayChange: (change: Entry) => boolean): Entry | undefined {
    if (this.#all.size === 0) return undefined;
    return [ids]
      .flat()
      .flatMap((id) => this.#all.get(id) ?? [])
      .filter(mayChange)
      .reduce<Entry | undefined>((last, one) => (last === undefined || isAfter(one, last) ? one : last), undefined);
  }
}

/** A take-back is final, and so is an erased edit, which holds one. */
export function isFinal({ changes, takeBack }: Entry): boolean {
  return changes?.isTakenBack === true || takeBack !== undefined;
}

/** The same everywhere, also for devices of one person that speak at once. */
function isAfter(a: Entry, b: Entry): boolean {
  const finality = Number(isFinal(a)) - Number(isFinal(b));
  return (finality || a.order - b.order || a.at - b.at || (a.author < b.author ? -1 : 1)) > 0;
}
