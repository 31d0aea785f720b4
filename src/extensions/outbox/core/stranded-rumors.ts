/**
 * A removed device takes the plain messages in its envelopes with it, in either direction. First answers replace its
 * items and tombstones, and these functions count the rest. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { VERSION_SUFFIX } from '../../../marks/keyed-marks.ts';
import { TOMBSTONE_RUMOR } from '../../items/format/item-names.ts';
import { parseRumor } from '../../../marks/rumor-format.ts';
import { entriesIn, type Entry } from '../format/entries.ts';
import type { OwnChain } from './own-chain.ts';

export function isPlain(body: Uint8Array): boolean {
  const rumor = parseRumor(body, Infinity);
  return typeof rumor !== 'string' && rumor.mark !== TOMBSTONE_RUMOR && !rumor.mark.endsWith(VERSION_SUFFIX);
}

/**
 * The messages for this device that none of its heirs gets. A writer cannot know which of them it has read.
 * @param hasItems a reference may then be a version
 */
export function strandedFor(chain: OwnChain, device: PeerId, heirs: readonly PeerId[], hasItems: boolean): number {
  const isStranded = (readers: readonly PeerId[]): boolean =>
    readers.includes(device) && !heirs.some((heir) => readers.includes(heir));
  return [...chain.envelopes]
    .filter((envelope) => isStranded(chain.addresseesOf(envelope)))
    .reduce((sum, { content }) => sum + countPlain(entriesIn(content), hasItems), 0);
}

/** @param hasItems leave out the references, which may be versions */
export function countPlain(envelope: readonly Entry[], hasItems: boolean): number {
  if (envelope.some(({ type }) => type === 'greeted')) return 0;
  return envelope.filter((one) => (one.type === 'rumor' ? isPlain(one.body) : one.type === 'reference' && !hasItems))
    .length;
}
