/** Finds the stored versions of the user's items by mark and key. Sans-I/O. */
import type { ItemContext } from './item-context.ts';
import type { Secret } from './records.ts';
import { Shares } from './shares.ts';

type Name = Pick<Secret, 'mark' | 'key'>;

export class OwnVersions {
  readonly #context: ItemContext;
  readonly #byName = new Shares();

  constructor(context: ItemContext) {
    this.#context = context;
    const { secrets, bodies } = context;
    const index = (address: string): void => {
      const secret = bodies.has(address) ? secrets.get(address) : undefined;
      this.#byName.set(address, secret && nameOf(secret));
    };
    for (const table of [secrets, bodies]) table.follow(index);
  }

  /** The rumor of the version that a publication under this name replaces. */
  latest(name: Name): Uint8Array | undefined {
    const { entries, bodies } = this.#context;
    const versionAt = (address: string): number => entries.get(address)?.current?.version ?? 0;
    const [address] = this.#byName.keysOf(nameOf(name)).toSorted((a, b) => versionAt(b) - versionAt(a));
    return address === undefined ? undefined : bodies.get(address);
  }
}

function nameOf({ mark, key }: Name): string {
  return JSON.stringify([mark, key]);
}
