/** Tells whose device a peer is. Sans-I/O. */
import type { Bowl } from './agent.ts';
import type { PeerId } from './ids.ts';

export type People = Pick<Bowl, 'our' | 'trust'>;

export function personOf(device: PeerId, { trust }: People): PeerId {
  return trust?.personOf?.(device) ?? device;
}

export function isOwnDevice(device: PeerId | undefined, people: People): boolean {
  return device !== undefined && personOf(device, people) === personOf(people.our, people);
}
