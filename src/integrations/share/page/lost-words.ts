/** Keeps the text of the user's refused changes, across reloads and for all tabs, until the user dismisses it. */
import type { AgentEvent } from '../../../base/agent.ts';
import { lostTexts } from './lost-texts.ts';
import { PageMemory } from './page-memory.ts';

/** The app needs the same storage, so older texts give way beyond these (our choice). */
const MAX_TEXTS = 100;
const MAX_CHARACTERS = 200_000;
/** The first two lose no text, and the last has a note of its own. */
const OTHER_REASONS: readonly unknown[] = ['cycle', 'misplaced', 'overridden'];

export class LostWords {
  readonly #memory: PageMemory<readonly string[]>;
  readonly #getData: () => unknown;
  readonly #events: AgentEvent[] = [];

  constructor(name: string, getData: () => unknown) {
    this.#memory = new PageMemory('localStorage', 'lost-words', name);
    this.#getData = getData;
  }

  /** The newest first. */
  get texts(): readonly string[] {
    return this.#memory.value ?? [];
  }

  notice(event: AgentEvent): void {
    if (event.name !== 'call-rejected' || OTHER_REASONS.includes(event.reason)) return;
    // Each typed key may be an event, and those of one update come together.
    if (this.#events.push(event) === 1)
      queueMicrotask(() => this.keep(lostTexts(this.#events.splice(0), this.#getData())));
  }

  /** Another tab has written this key of the storage. @returns whether it has the texts */
  reread(key: string | null): boolean {
    return key === this.#memory.key && this.#memory.read() !== undefined;
  }

  dismiss(): void {
    this.#memory.write([]);
  }

  keep(found: readonly string[]): void {
    if (found.length === 0) return;
    const kept: string[] = [];
    let room = MAX_CHARACTERS;
    for (const text of new Set([...found, ...this.texts])) {
      if (room <= 0 || kept.length === MAX_TEXTS) break;
      kept.push(text.length > room ? `${text.slice(0, room)}…` : text);
      room -= text.length;
    }
    this.#memory.write(kept);
  }
}
