/**
 * Syncs the fields of an agent's gossip config that the user has set, such as the hop limit, across the user's devices.
 * Each field is a CRDT register: a value with a version vector.
 */
import { save, type Effect } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import {
  choicesIn,
  isConfigField,
  configPermissiveness,
  VERSIONS_KEY,
  versionsOf,
} from '../../marks/saved-gossip-config.ts';
import { mergeRegisters, nextVersion, type Registers } from '../../base/trust-settings-crdt.ts';

/**
 * The config fields that the user chose for one agent, each with a version. The gossip core saves the values, in the
 * same event in which {@link save} saves the versions.
 */
export class ConfigChoices {
  readonly #our: PeerId;
  #all: Registers;

  constructor(saved: ReadonlyMap<string, unknown>, our: PeerId) {
    this.#our = our;
    this.#all = choicesIn((key) => saved.get(key), our);
  }

  /** The user chose these fields on this device. */
  choose(change: object, nowMs: number): void {
    for (const [field, value] of Object.entries(change))
      this.#all = { ...this.#all, [field]: [value, nextVersion(this.#all[field]?.[1], this.#our, nowMs)] };
  }

  /**
   * Merges the config fields that the user set on other devices.
   * @returns the fields with a new value or version; `undefined` if there are none
   */
  follow(theirs: Registers = {}): object | undefined {
    const before = this.#all;
    this.#all = mergeRegisters(
      before,
      Object.fromEntries(Object.entries(theirs).filter(isConfigField)),
      configPermissiveness,
    );
    const news = Object.entries(this.#all).filter(
      ([field, now]) => JSON.stringify(now) !== JSON.stringify(before[field]),
    );
    return news.length === 0 ? undefined : Object.fromEntries(news.map(([field, [value]]) => [field, value]));
  }

  save(): Effect {
    return save(VERSIONS_KEY, versionsOf(this.#all));
  }
}
