/** Gives the events about a peer's unreadable messages the names that the app uses, in place of those on the wire. */
import type { AgentEvent } from '../../base/agent.ts';

/** The most names for which a run emits `unknown-mark`, since peers choose them (our choice). */
const MAX_UNKNOWN_MARKS = 64;
/** Matches what items add on the wire. It leaves nothing of a tombstone's or a reply's mark, which no app lists. */
export const OF_ITEMS: RegExp = /~item$|^~(tombstone|reply)$/;

export class UnreadMarks {
  readonly #unknown = new Set<string>();

  /** @returns `undefined` for an `unknown-mark` that says nothing new, and any unrelated event as it is */
  named(event: AgentEvent): AgentEvent | undefined {
    if (event.name !== 'unknown-mark' && event.name !== 'invalid-data') return event;
    const { method: onWire = '', ...rest } = event;
    const method = onWire.replace(OF_ITEMS, '');
    if (event.name === 'invalid-data') return method === '' ? rest : { ...rest, method };
    if (method === '' || this.#unknown.has(method) || this.#unknown.size === MAX_UNKNOWN_MARKS) return undefined;
    this.#unknown.add(method);
    return { ...rest, method, reason: method === onWire ? 'unknown-mark' : 'unknown-item' };
  }
}
