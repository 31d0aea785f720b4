/**
 * Encodes and decodes the part of an invite that lets any member honour it, and derives the link keys from its token
 * (docs/protocol/joining.md, "The link"). That part holds no secret of the group. `pals/invite-link.ts` has the rest of
 * the link.
 */
import { concat } from '../../../../base/util/concat.ts';
import { primitives } from '../../../../base/crypto/index.ts';
import { HearsayError } from '../../../../base/errors.ts';
import { ID_BYTES, readHex } from '../../../../base/ids.ts';
import { isBytes } from '../../../../base/util/is-bytes.ts';
import { MAX_PEOPLE } from '../../../../pals/invite-table.ts';
import { parseInvite, type Invite } from '../../../../pals/invite-link.ts';
import { isAddress, isDialable, parseAddress } from '../../../../transport/address/address.ts';
import { identityFromSeed, peerIdOf, type Identity } from '../../../../transport/identity.ts';
import { isSpoken } from '../../keys/group-credentials.ts';
import type { PeerContact } from '../group-registry-agent.ts';
import { bytesOf } from './link-statements.ts';

export interface GroupPart {
  /** The group id: see {@link idOfGroup}. */
  readonly id: string;
  /** The group's protocol version. */
  readonly rules: number;
  readonly places: number;
  /** The signed grant of the first link key, for members who have not synchronised with the inviter since. */
  readonly grant: Uint8Array;
  /** `false` if the link also offers its maker's friendship. */
  readonly isGuest: boolean;
  /** The devices to ask, each with at least one address. */
  readonly members: readonly PeerContact[];
}

/** The most devices that an any-member link lists for the newcomer to dial, the inviter included (our choice). */
export const MAX_CONTACTS = 5;
/** The most bytes of contacts in a link (our choice: it still fits a QR code that a phone can read). */
const MAX_CONTACT_BYTES = 800;
/** The most addresses that an invite link lists for one member. A peer's signed address record has the same limit. */
const MAX_ADDRESSES = 8;
/** The most bytes of the CBOR header that precedes each address or id in an invite. */
const HEAD_BYTES = 3;
const KEY_DOMAIN: Uint8Array = new TextEncoder().encode('hearsay/2 link key\0');

/** Derives the link keys from an invite's token, one for each use of the link. */
export function keysFrom(token: Uint8Array, maxUses: number): readonly Identity[] {
  return Array.from({ length: maxUses }, (_, index) =>
    identityFromSeed(primitives().sha256(concat([KEY_DOMAIN, token, Uint8Array.of(index)]))),
  );
}

/** The first candidates that can be dialled. Each gets its best address before any gets its second. */
export function contactsAmong(candidates: readonly PeerContact[]): readonly PeerContact[] {
  const contacts = candidates
    .map(({ id, addresses }) => ({
      id,
      all: addresses.map(parseAddress).filter(isDialable),
      addresses: [] as string[],
    }))
    .filter(({ all }) => all.length > 0)
    .slice(0, MAX_CONTACTS);
  let room = MAX_CONTACT_BYTES;
  for (let rank = 0; rank < MAX_ADDRESSES; rank += 1)
    for (const { all, addresses } of contacts) {
      const { url } = all[rank] ?? {};
      const bytes = (url?.length ?? Infinity) + HEAD_BYTES + (addresses.length === 0 ? ID_BYTES + HEAD_BYTES : 0);
      if (bytes > room) continue;
      room -= bytes;
      addresses.push(url!);
    }
  return contacts.flatMap(({ id, addresses }) => (addresses.length === 0 ? [] : { id, addresses }));
}

/** Encodes the group's part as two fields of the invite. Every invite has `addresses`, which are the first member's. */
export function writeGroupPart({ id, members, ...rest }: GroupPart): Pick<Invite, 'addresses' | 'group'> {
  const list = members.map((one, i) => [bytesOf(one.id), ...(i === 0 ? [] : one.addresses)]);
  return { addresses: members[0]?.addresses ?? [], group: { id: bytesOf(id), members: list, ...rest } };
}

/**
 * Decodes what an any-member invite says about the group, such as its id and the members to ask for admission.
 * @throws HearsayError `HEARSAY_BAD_INVITE`
 */
export function readGroupPart({ addresses, group }: Pick<Invite, 'addresses' | 'group'>): GroupPart {
  const { id, rules, places: maxUses, grant, isGuest, members } = (group ?? {}) as Readonly<Record<string, unknown>>;
  if (typeof rules === 'number' && !isSpoken({ rules }))
    throw bad('This group needs a newer version than yours. Update hearsay, then use the same link again.');
  const list: readonly unknown[] = Array.isArray(members) ? members.slice(0, MAX_CONTACTS) : [];
  const contacts = list.flatMap((one, i): readonly PeerContact[] => {
    const [key, ...told] = Array.isArray(one) ? (one as readonly unknown[]) : [];
    // Skip addresses in unknown forms, which a future release may write.
    const known = told.slice(0, MAX_ADDRESSES).filter((each): each is string => typeof each === 'string');
    const at = i === 0 ? addresses : known.filter(isAddress);
    return isBytes(key) && key.length === ID_BYTES && at.length > 0 ? [{ id: peerIdOf(key), addresses: at }] : [];
  });
  const hasId = isBytes(id) && (id.length === ID_BYTES || id.length === ID_BYTES / 2);
  const hasUses = typeof maxUses === 'number' && Number.isInteger(maxUses) && maxUses >= 1 && maxUses <= MAX_PEOPLE;
  if (!hasId || !hasUses || typeof rules !== 'number' || !isBytes(grant) || contacts.length === 0)
    throw bad('This invite does not say which group it is for. Ask for a new one.');
  return { id: readHex(id, 0, id.length), rules, places: maxUses, grant, isGuest: isGuest === true, members: contacts };
}

/** Whether a link works while its inviter is offline: any member can honour it, and it names another device. */
export function namesOthers(link: string): boolean {
  const invite = parseInvite(link, 0);
  return invite.group !== undefined && readGroupPart(invite).members.some(({ id }) => id !== invite.inviter);
}

function bad(message: string): HearsayError {
  return new HearsayError('HEARSAY_BAD_INVITE', { field: 'link', message });
}
