/** The audience of an own item: its stand-in label, and the friends whom it selects. Sans-I/O. */
import { primitives } from '../../../base/crypto/index.ts';
import { readHex, type PeerId } from '../../../base/ids.ts';
import { canonical, type Reader, type Readers } from '../../../marks/audience.ts';
import type { ItemAudience } from '../../../marks/item-types.ts';
import { encodePayload } from '../../../marks/payload-cbor-codec.ts';
import type { PeersPort } from './item-context.ts';
import type { Secret } from './records.ts';

const DIGEST_BYTES = 16;
const standIns = new WeakMap<Readers, string>();

export function isSameAudience(one: ItemAudience | undefined, other: ItemAudience | undefined): boolean {
  return one?.hops === other?.hops && standInOf(one) === standInOf(other);
}

/** The label that stands for `to`. No friend has it, so a record without `to`, as release 0.7 saved it, admits none. */
export function standInOf({ to }: ItemAudience = {}): string | undefined {
  if (to === undefined) return undefined;
  const label = standIns.get(to) ?? `~${readHex(primitives().sha256(encodePayload(to)), 0, DIGEST_BYTES)}`;
  standIns.set(to, label);
  return label;
}

/** The labels that the item has taken from `tell`. */
export function labelsOf({ labels, audience }: Secret): readonly string[] {
  return labels.filter((label) => label !== standInOf(audience));
}

export function isReader(peer: PeerId, secret: Secret | undefined, peers: PeersPort): boolean {
  if (secret === undefined || peers.isOwn(peer)) return true;
  const matches = (reader: Reader): boolean =>
    'label' in reader ? peers.hasLabel(peer, reader.label) : peers.isFriendsDevice(peer, reader.person as PeerId);
  return labelsOf(secret).every((label) => peers.hasLabel(peer, label)) && (secret.audience?.to?.some(matches) ?? true);
}

/** Names each friend by the person's id, which outlasts the removal of a device. */
export function byPerson(audience: ItemAudience, peers: PeersPort): ItemAudience {
  const idOf = (peer: PeerId): PeerId => (peers.isOwn(peer) ? peer : peers.personOf(peer));
  const to = audience.to?.map((reader) => ('person' in reader ? { person: idOf(reader.person as PeerId) } : reader));
  return to === undefined ? audience : { ...audience, to: canonical(to) };
}
