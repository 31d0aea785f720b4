/** Counts the reads and writes of each device and the relay during the steps, and brings about the sweep's fault. */
import type { Person } from '../history.ts';
import type { World } from './world.ts';

type Place = Person | 'Relay';

export interface DiskCounts extends Readonly<Record<'reads' | 'writes', Partial<Record<Place, number>>>> {
  /** The writes before which the journal had unsynced records. */
  readonly afterDeferred?: (readonly [Place, write: number])[];
}

/** @returns the function that ends the count, and gives it */
export function countDiskCalls({ devices, relays, settings, used }: World): () => DiskCounts {
  const { fault, faultAt, faultRead, faultWrite } = settings;
  const counts: Required<DiskCounts> = { reads: {}, writes: {}, afterDeferred: [] };
  const computers = [
    ...devices.map((one) => [one.phone.person, one] as const),
    ...relays.slice(0, 1).map((one) => ['Relay', one] as const),
  ];
  for (const [person, computer] of computers) {
    const { disk } = computer;
    const kill = (): void => {
      computer.crashAtWrite();
      if (fault === 'losesPower') computer.losePower(true);
    };
    const counting = (kind: 'reads' | 'writes', faulty: number | undefined, strike: () => void) => (): void => {
      counts[kind][person] = (counts[kind][person] ?? 0) + 1;
      if (kind === 'writes' && disk.cache.hasDeferred) counts.afterDeferred.push([person, counts[kind][person]]);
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
    for (const [, { disk }] of computers) disk.beforeRead = disk.beforeWrite = () => undefined;
    return counts;
  };
}
