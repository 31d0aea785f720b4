/** An index of edits and take-backs, which decides the current version of each message. Sans-I/O. */
import type { Entry } from './message-log.ts';

export class ChangeIndex {
  /** Edits and take-backs, by the id of the message that they change. */
  readonly #all = new Map<string, Entry[]>();

  clear(): void {
    this.#all.clear();
  }

  /** @returns the id of the message that the entry changes, if it is an edit or a take-back */
  add(entry: Entry): string | undefined {
    const id = entry.changes?.id;
    if (id !== undefined) this.#all.set(id, [...(this.#all.get(id) ?? []), entry]);
    return id;
  }

  /** @returns the id of the message that the entry changed, if it is an edit or a take-back */
  drop(entry: Entry): string | undefined {
    const id = entry.changes?.id;
    const others = this.#all.get(id ?? '')?.filter((one) => one !== entry) ?? [];
    if (id !== undefined && others.length > 0) this.#all.set(id, others);
    else if (id !== undefined) this.#all.delete(id);
    return id;
  }

  /**
   * The winning change of a message: a take-back is final, and of edits the last one wins.
   * @param ids the id of the message, and those of its copies
   * @param mayChange whether a change is by a device of the message's author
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

/** A total order of changes, equal at all members, also for concurrent changes by one person's devices. */
function isAfter(a: Entry, b: Entry): boolean {
  const finality = Number(isFinal(a)) - Number(isFinal(b));
  return (finality || a.order - b.order || a.at - b.at || (a.author < b.author ? -1 : 1)) > 0;
}
