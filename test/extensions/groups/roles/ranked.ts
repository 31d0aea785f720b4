/** Groups of protocol v3 among whole nodes on a virtual clock. */
import type { Device, Timed } from '../support/timed.ts';

/** The first one makes the group "trip", and lets the others in. */
export async function rankedGroup<Names extends readonly string[]>(
  world: Timed,
  ...names: Names
): Promise<{ -readonly [I in keyof Names]: Device }> {
  const all: Device[] = [];
  for (const name of names) {
    const device = await world.device(name);
    await (all[0] === undefined ? device.open() : device.join(all[0]));
    all.push(device);
  }
  return all as { -readonly [I in keyof Names]: Device };
}

/** As "Ann: owner, Bob: member". */
export function rolesAt({ trip }: Device): string {
  return trip.people
    .map(({ name, role }) => `${name}: ${role}`)
    .sort()
    .join(', ');
}

/** Waits for a call, and lets its result arrive wherever it can. */
export async function done(world: Timed, call: Promise<unknown>): Promise<void> {
  await world.until(call);
  await world.settle();
}

export async function stopAll(...devices: readonly Device[]): Promise<void> {
  for (const device of devices) await device.stop();
}

export async function startAll(world: Timed, ...devices: readonly Device[]): Promise<void> {
  for (const device of devices) await device.start();
  await world.settle();
}

/** A friend of all these devices, who keeps for their group. */
export async function keeperOf(world: Timed, ...devices: readonly Device[]): Promise<Device> {
  const keeper = await world.device('Keeper', { storeForFriends: true });
  for (const device of devices) await device.befriend(keeper);
  await world.settle();
  return keeper;
}
