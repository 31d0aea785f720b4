/** Divides the readers of a rumor that is on its way into the outbox. Sans-I/O. */
import type { PeerId } from '../../../base/ids.ts';
import type { TakenRumor } from './outbox-cursor.ts';

/** Readers who get the same entry. */
export interface Audience {
  readonly hops: number;
  readonly to: readonly PeerId[];
  readonly names?: Uint8Array;
}

/** No friend may see the names, so the user's devices get entries of their own. */
export function audiencesOf({ readers, names }: TakenRumor, ownDevices: ReadonlySet<PeerId>): readonly Audience[] {
  return [...readers].flatMap(([hops, all]) => {
    const to = all as readonly PeerId[];
    if (names === undefined) return { hops, to };
    const friends = { hops, to: to.filter((pal) => !ownDevices.has(pal)) };
    return [friends, { hops, to: to.filter((pal) => ownDevices.has(pal)), names }].filter((one) => one.to.length > 0);
  });
}

/** @returns the rumors that still have a reader among the accepted pals, and the readers who were left out */
export function narrowedTo(
  accepted: ReadonlySet<string>,
  all: readonly TakenRumor[],
): { readonly rumors: readonly TakenRumor[]; readonly leftOut: ReadonlySet<string> } {
  const leftOut = new Set<string>();
  const rumors = all.map((rumor) => {
    const readers = new Map<number, readonly string[]>();
    for (const [hops, to] of rumor.readers) {
      const left = to.filter((pal) => accepted.has(pal));
      if (left.length > 0) readers.set(hops, left);
      for (const pal of to) if (!accepted.has(pal)) leftOut.add(pal);
    }
    return { ...rumor, readers };
  });
  return { rumors: rumors.filter(({ readers }) => readers.size > 0), leftOut };
}
