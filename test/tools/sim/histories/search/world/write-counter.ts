/** Counts each device's writes during the steps, and brings about the sweep's fault at one of them. */
import type { Person } from '../history.ts';
import type { World } from './world.ts';

/** @returns the function that ends the count, and gives it */
export function countWrites({ devices, settings, used }: World): () => Partial<Record<Person, number>> {
  const { fault, faultAt, faultWrite } = settings;
  const counts: Partial<Record<Person, number>> = {};
  for (const device of devices) {
    const { disk, phone } = device;
    disk.beforeWrite = () => {
      const count = (counts[phone.person] ?? 0) + 1;
      counts[phone.person] = count;
      if (phone.person !== faultAt || count !== faultWrite) return;
      used.add('faultStruck');
      if (fault === 'fails') disk.writesToFailure = 1;
      else disk.crash = { writesLeft: 1, isWritten: fault === 'killedAfter', kill: () => device.crashAtWrite() };
    };
  }
  return () => {
    for (const { disk } of devices) disk.beforeWrite = () => undefined;
    return counts;
  };
}
