/**
 * A copy in RAM of each app's saved gossip config. When a browser wipes the database, only running apps can write
 * their state again. A closed app would fall back to the defaults in its code, which may tell more people.
 */
import { wipedMarker, type AgentNumbers } from './agent-state-persistence.ts';
import type { Operation } from './database/abstract-level-operations.ts';
import { agentKey, agentOf, AgentPart, agentPart, kindOf } from './database/key-layout.ts';
import { nameOf } from './journal/write-behind.ts';

/** The saved values of marks/saved-gossip-config.ts, which the store may not import. */
const NAMES = ['/~/gossip/config', '/~/gossip/versions'];

export class SavedTrust {
  /** The last bytes of each name, which rule out most keys without decoding them. */
  readonly #endings = NAMES.map((name) => agentKey('', AgentPart.saved, name).slice(-8));
  readonly #puts = new Map<string, Operation>();

  noteAll(operations: readonly Operation[]): void {
    for (const one of operations) this.note(one.key, one.type === 'put' ? one.value : undefined);
  }

  /** @param value with its checksum, or `undefined` for a deletion */
  note(key: Uint8Array, value: Uint8Array | undefined): void {
    const mayMatch = this.#endings.some((end) => end.every((byte, at) => key.at(at - end.length) === byte));
    if (!mayMatch || kindOf(key) !== 'agents') return;
    const { part, name } = agentPart(agentOf(key), key);
    if (part !== AgentPart.saved || !NAMES.includes(name)) return;
    if (value === undefined) this.#puts.delete(nameOf(key));
    else this.#puts.set(nameOf(key), { type: 'put', key: key.slice(), value: value.slice() });
  }

  /** The operations that restore the configs. */
  operations(numbers: AgentNumbers): readonly Operation[] {
    const puts = [...this.#puts.values()];
    const agents = new Set(puts.map(({ key }) => agentOf(key)));
    return [...puts, ...[...agents].map((agent) => wipedMarker(agent, numbers))];
  }
}
