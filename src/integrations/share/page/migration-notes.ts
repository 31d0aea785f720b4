/** The events of `migrations` that a page's user must see. */
import type { AgentEvent } from '../../../base/agent.ts';
import { PageMemory } from './page-memory.ts';

/** The values that wait in the bar, and the characters of each. The console has them all, and whole (our choice). */
const MAX_VALUES = 32;
const MAX_VALUE_LENGTH = 2_000;

export class MigrationNotes {
  hasFailed = false;
  /** Each is reported once, so it outlasts a reload. */
  readonly #overridden: PageMemory<readonly string[]>;

  constructor(name: string) {
    this.#overridden = new PageMemory('localStorage', 'overridden', name);
  }

  /** The oldest of the user's values that a newer version has overridden. */
  get overridden(): string | undefined {
    return this.#overridden.value?.[0];
  }

  notice({ name, reason, value }: AgentEvent): void {
    this.hasFailed ||= name === 'migration-failed';
    if (name !== 'call-rejected' || reason !== 'overridden') return;
    const text = typeof value === 'string' ? value : String(JSON.stringify(value));
    this.#overridden.write([...(this.#overridden.read() ?? []), text.slice(0, MAX_VALUE_LENGTH)].slice(-MAX_VALUES));
  }

  dismiss(): void {
    this.#overridden.write(this.#overridden.value?.slice(1));
  }
}
