/** Counts the reads and writes of each device and the relay during the steps, and brings about the sweep's fault. */
import type { Person } from '../history.ts';
import type { World } from './world.ts';

export type DiskCounts = Readonly<Record<'reads' | 'writes', Partial<Record<Person | 'Relay', number>>>>;

/** @returns the function that ends the count, and gives it */
export function countDiskCalls({ devices, relays, settings, used }: World): () => DiskCounts {
  const { fault, faultAt, faultRead, faultWrite } = settings;
  const counts: DiskCounts = { reads: {}, writes: {} };
  const computers = [
    ...devices.map((one) => [one.phone.person, one.disk, () => one.crashAtWrite()] as const),
    ...relays.slice(0, 1).map((one) => ['Relay', one.disk, () => one.crashAtWrite()] as const),
  ];
  for (const [person, disk, kill] of computers) {
    const counting = (kind: keyof DiskCounts, faulty: number | undefined, strike: () => void) => (): void => {
      counts[kind][person] = (counts[kind][person] ?? 0) + 1;
      if (person !== faultAt || counts[kind][person] !== faulty) return;
      used.add('faultStruck');
      strike();
    };
    disk.beforeRead = counting('reads', faultRead, () => (disk.readsToFailure = 1));
    disk.beforeWrite = counting('writes', faultWrite, () => {
      if (fault === 'fails') disk.writesToFailure = 1;
      else disk.crash = { writesLeft: 1, isWritten: fault === 'killedAfter', kill };
    });
  }
  return () => {
    for (const [, disk] of computers) disk.beforeRead = disk.beforeWrite = () => undefined;
    return counts;
  };
}
