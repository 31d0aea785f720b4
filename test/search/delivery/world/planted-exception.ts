/** A bug that strikes once, in the middle of an event of any device: just after one of the calls that change a core. */
import { GossipContext } from '../../../../src/wrapper/core/gossip-context.ts';
import { GossipCore } from '../../../../src/wrapper/core/gossip-core.ts';
import { ItemContext } from '../../../../src/extensions/items/core/item-context.ts';
import { ItemCore } from '../../../../src/extensions/items/core/item-core.ts';
import { Shares } from '../../../../src/extensions/items/core/shares.ts';
import { Table } from '../../../../src/extensions/items/core/table.ts';
import { ItemRun } from '../../../../src/extensions/items/item-run.ts';

type Around = (call: () => unknown) => unknown;

export class PlantedException extends Error {}

/** Each restores one method. */
const undos: (() => void)[] = [];

function intercept<T extends object>(prototype: T, names: readonly (keyof T)[], around: Around): void {
  for (const name of names) {
    const method = prototype[name] as (...args: unknown[]) => unknown;
    undos.push(() => Reflect.set(prototype, name, method));
    Reflect.set(prototype, name, function (this: T, ...args: unknown[]) {
      return around(() => method.apply(this, args));
    });
  }
}

/** A start is left out, since its failure only rejects `node.run`. */
export function plantException(afterCalls: number, thrown: () => void): void {
  let callsLeft = afterCalls;
  let isInEvent = false;
  const point: Around = (call) => {
    const result = call();
    if (!isInEvent || callsLeft-- !== 0) return result;
    removeException();
    thrown();
    throw new PlantedException('a planted exception');
  };
  removeException();
  intercept(ItemRun.prototype, ['poke', 'watch', 'leave', 'agent', 'wake', 'receive'], (call) => {
    isInEvent = true;
    try {
      return call();
    } finally {
      isInEvent = false;
    }
  });
  intercept(GossipCore.prototype, ['step'], point);
  intercept(GossipContext.prototype, ['emit'], point);
  intercept(ItemCore.prototype, ['take'], point);
  intercept(ItemContext.prototype, ['emit'], point);
  intercept(Table.prototype, ['set', 'delete'], point);
  intercept(Shares.prototype, ['set'], point);
}

export function removeException(): void {
  for (const undo of undos.splice(0)) undo();
}
