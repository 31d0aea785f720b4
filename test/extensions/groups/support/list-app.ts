/** A wrapped list that a device of a `Timed` world runs in its group. */
import { withGossip } from '../../../../src/index.ts';
import type { Device, Timed } from './timed.ts';

/** @param wrap `withGossip` of the device's release */
export async function listAt(world: Timed, { node, trip }: Device, wrap = withGossip) {
  const state = { items: [] as string[], callers: [] as string[] };
  const add = (item: string, by: string): void => {
    state.items.push(item);
    state.callers.push(by);
  };
  const reset = (): void => void Object.assign(state, { items: [], callers: [] });
  const app = await world.until(
    node.run('list', wrap({ add }, { methods: { add: String }, reset, adopt: () => [], by: true }), { in: trip }),
  );
  return Object.assign(state, { app, add: (item: string) => world.until(app.call.add(item)) });
}

/** The items of each device, once all have met. The devices must not run the list yet. */
export async function itemsAt(world: Timed, ...devices: readonly Device[]): Promise<readonly string[][]> {
  const lists = [];
  for (const device of devices) lists.push(await listAt(world, device));
  await world.settle();
  for (const { app } of lists) await world.until(app.close());
  return lists.map(({ items }) => items);
}

/** Adds items, and lets them arrive wherever they can. */
export async function addAt(world: Timed, device: Device, ...items: readonly string[]): Promise<void> {
  const list = await listAt(world, device);
  for (const item of items) await list.add(item);
  await world.settle();
  await world.until(list.app.close());
}
