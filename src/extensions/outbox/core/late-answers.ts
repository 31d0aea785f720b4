/**
 * The rumors that an agent has offered to absent pals after their greetings, such as an item that has gained hops.
 * They wait in RAM for the next round. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { groupBy } from '../../../base/util/group-by.ts';
import type { TakenRumor } from './outbox-cursor.ts';
import type { RumorEntry } from '../format/entries.ts';
import { hexOf } from './read-position.ts';

/** Beyond this, a pal is greeted anew instead (our choice). */
export const MAX_LATE_BYTES: number = 4 * 1024 * 1024;

interface Late extends Pick<RumorEntry, 'id' | 'body'> {
  readonly hops: Map<PeerId, number>;
  names?: Uint8Array | undefined;
}

export class LateAnswers {
  readonly #waiting = new Map<string, Late>();
  #bytes = 0;

  get size(): number {
    return this.#waiting.size;
  }

  /** Copies the body. @returns whether there was room */
  add(to: PeerId, { id, body, hops, names }: RumorEntry): boolean {
    const known = this.#waiting.get(hexOf(id));
    if (known === undefined && this.#bytes + body.length > MAX_LATE_BYTES) return false;
    const late: Late = known ?? { id, body: new Uint8Array(body), hops: new Map<PeerId, number>() };
    if (known === undefined) this.#bytes += body.length;
    late.hops.set(to, Math.max(hops, late.hops.get(to) ?? 0));
    late.names ??= names;
    this.#waiting.set(hexOf(id), late);
    return true;
  }

  retract(id: string): void {
    this.#bytes -= this.#waiting.get(id)?.body.length ?? 0;
    this.#waiting.delete(id);
  }

  take(): readonly TakenRumor[] {
    const taken = [...this.#waiting.values()].map(takenRumor);
    this.#waiting.clear();
    this.#bytes = 0;
    return taken;
  }
}

/** It counts as an own rumor, since no log has it for these pals. */
export function takenRumor({
  id,
  body,
  hops,
  names,
}: Omit<Late, 'hops'> & { hops: ReadonlyMap<PeerId, number> }): TakenRumor {
  return { id, body, names, isOwn: true, readers: new Map(groupBy(hops.keys(), (pal) => hops.get(pal) ?? 0)) };
}
