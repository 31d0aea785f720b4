/** A mutable store under `state`, without a node. */
import { expect } from '@jest/globals';
import type { StateHistory } from '../../../../src/extensions/replicas/layer/state-history.ts';
import { copyOf, textOf } from '../../../../src/extensions/replicas/layer/values.ts';
import type { StateRules } from '../../../../src/extensions/replicas/state/shared-store.ts';
import { stateForm } from '../../../../src/extensions/replicas/state/state-form.ts';
import { exchange, OfflineDevice, type Disk } from '../layer/offline-device.ts';

/** Data of any shape. */
export type Loose = ReturnType<typeof JSON.parse>;
export type Edit = (state: Loose) => unknown;

export interface Options extends Omit<StateRules<object>, 'state'> {
  /** The store's data when it is wrapped, and an edit before the start. */
  readonly held?: unknown;
  readonly early?: Edit;
  /** What the store keeps of a value that it is given. */
  readonly filter?: Edit;
  readonly disk?: Disk;
  readonly clock?: number;
  readonly immutable?: boolean;
}

export class StoreDevice extends OfflineDevice {
  readonly store: { value: Loose; sets: number };

  constructor(name: string, initial: unknown, options: Options = {}) {
    const { held = initial, early, filter = (value) => value, disk, clock, immutable = false, ...rules } = options;
    const store = { value: copyOf(held), sets: 0 };
    const set = (value: unknown) => Object.assign(store, { value: filter(value), sets: store.sets + 1 });
    const state = { get: () => store.value, set, subscribe: () => () => undefined, initial, immutable };
    const form = stateForm(store, { state, existing: 'share', ...rules });
    early?.(store.value);
    super(name, form, disk, clock);
    this.store = store;
  }

  get value(): Loose {
    return this.store.value;
  }

  get past(): StateHistory {
    return this.replica.history!;
  }

  /** Makes a step of undo. */
  edit(change: Edit): this {
    return this.hold(change, 1_000).save();
  }

  /** Edits within an interval. */
  hold(change: Edit, afterMs = 10): this {
    this.nowMs += afterMs;
    change(this.value);
    this.replica.update(true);
    return this;
  }
}

/** Returns the value on which the devices agree, in the order of keys, too. */
export function merged(...all: StoreDevice[]): Loose {
  exchange(...all);
  for (const one of all) expect(textOf(one.value)).toBe(textOf(all[0]!.value));
  expect(all.filter(({ replica }) => replica.hasGap === true).map(({ name }) => name)).toEqual([]);
  return all[0]!.value;
}

/** The aliases of ids from a counter are each device's own. */
export function withoutAliases(value: unknown): string {
  return textOf(value).replace(/("_?id",)("\D*)?\d+"?/g, '$1"counted"');
}

/** As `merged`, for items with ids from a counter. */
export function mergedApart(...all: StoreDevice[]): Loose {
  exchange(...all);
  for (const one of all) expect(withoutAliases(one.value)).toBe(withoutAliases(all[0]!.value));
  return all[0]!.value;
}

export const card = (id: string, more?: object) => ({ id, title: id, likes: 0, ...more });
export const BOARD = { a: [card('x'), card('y')], b: [], c: [] };
