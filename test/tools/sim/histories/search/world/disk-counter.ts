/** Counts each device's reads and writes during the steps, and brings about the sweep's fault at one of them. */
import type { Person } from '../history.ts';
import type { World } from './world.ts';

export type DiskCounts = Readonly<Record<'reads' | 'writes', Partial<Record<Person, number>>>>;

/** @returns the function that ends the count, and gives it */
export function countDiskCalls({ devices, settings, used }: World): () => DiskCounts {
  const { fault, faultAt, faultRead, faultWrite } = settings;
  const counts: DiskCounts = { reads: {}, writes: {} };
  for (const device of devices) {
    const { disk } = device;
    const { person } = device.phone;
    const counting = (kind: keyof DiskCounts, faulty: number | undefined, strike: () => void) => (): void => {
      counts[kind][person] = (counts[kind][person] ?? 0) + 1;
      if (person !== faultAt || counts[kind][person] !== faulty) return;
      used.add('faultStruck');
      strike();
    };
    disk.beforeRead = counting('reads', faultRead, () => (disk.readsToFailure = 1));
    disk.beforeWrite = counting('writes', faultWrite, () => {
      if (fault === 'fails') disk.writesToFailure = 1;
      else disk.crash = { writesLeft: 1, isWritten: fault === 'killedAfter', kill: () => device.crashAtWrite() };
    });
  }
  return () => {
    for (const { disk } of devices) disk.beforeRead = disk.beforeWrite = () => undefined;
    return counts;
  };
}
