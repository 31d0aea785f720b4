/** Notices a large removal by a friend. It reads the log only after the store has shrunk. */
import { lostItems } from './lost-items.ts';
import { PageMemory } from './page-memory.ts';
import type { Sharing } from './sharing.ts';

/** The items that make a removal large (our choice). */
const LARGE = 5;
/** The latest changes among which the removal is looked for (our choice). */
const SEARCHED = 200;

export interface Removal {
  readonly id: string;
  readonly name: string | undefined;
  readonly count: number;
}

export class RemovalWatch {
  /** It outlasts the reload that shows the removal. */
  readonly #offer: PageMemory<Removal>;
  readonly #sharing: Sharing;
  #isDue = false;
  /** The newest change of the last search. */
  #searched: string | undefined;

  constructor(sharing: Sharing) {
    this.#sharing = sharing;
    this.#offer = new PageMemory('sessionStorage', 'removal', sharing.start.options.name);
    sharing.replacing.subscribe(([before, after]) => {
      this.#isDue ||= sharing.busyCount === 0 && lostItems(before, after) >= LARGE;
      // Somebody else has brought the items back.
      if (this.offer !== undefined && lostItems(after, before) >= this.offer.count) this.#offer.write(undefined);
      // A reload would end the search.
      if (this.#isDue) sharing.mayReload = false;
    });
    sharing.changes.subscribe(() => this.#searchIfDue());
    document.addEventListener('visibilitychange', () => this.#searchIfDue(), { signal: sharing.start.signal });
  }

  get offer(): Removal | undefined {
    return this.#offer.value;
  }

  dismiss(): void {
    this.#offer.write(undefined);
    this.#sharing.update();
  }

  /** Reading the log moves the node, so a hidden tab waits. */
  #searchIfDue(): void {
    if (!this.#isDue || document.hidden || !this.#sharing.isReady) return;
    this.#isDue = false;
    // The list of changes has it all the same.
    void this.#search().then((offer) => (this.#offer.write(offer ?? this.offer), this.#sharing.update()), reportError);
  }

  async #search(): Promise<Removal | undefined> {
    const { start } = this.#sharing;
    const { app } = start.handle.page;
    const recent = await app.history({ limit: SEARCHED });
    const changes = recent.slice(recent.findIndex(({ id }) => id === this.#searched) + 1);
    this.#searched = recent.at(-1)?.id;
    const removals = changes.filter(({ removed }) => removed > 0);
    // The items may be inside one removed item, so the latest removal may be the large one, too.
    const largest = removals.toSorted((a, b) => a.removed - b.removed).at(-1);
    // A write that replaces a whole list counts no removal.
    for (const change of new Set([removals.at(-1), largest, changes.findLast(({ changed }) => changed > 0)])) {
      if (change === undefined) continue;
      const next = changes[changes.indexOf(change) + 1];
      const before = await app.stateBefore(change.id);
      const count = lostItems(before, next === undefined ? start.access.get() : await app.stateBefore(next.id));
      if (count < LARGE || lostItems(before, start.access.get()) < LARGE) continue;
      const author = await this.#sharing.inGroup(({ people }) => people.find(({ id }) => id === change.by));
      return author?.me === true ? undefined : { id: change.id, name: author?.name, count };
    }
    return undefined;
  }
}
