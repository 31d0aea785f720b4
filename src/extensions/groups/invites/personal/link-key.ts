/**
 * The keys of a personal link, which derive from its token. The link is an ordinary device of its person that never
 * runs: it has a grant and a profile, so members of every release post each new epoch secret to its mailbox.
 */
import { primitives } from '../../../../base/crypto/index.ts';
import { concat } from '../../../../base/util/concat.ts';
import { identityFromSeed, type Identity } from '../../../../transport/identity.ts';
import { tagOf } from '../../keys/group-credentials.ts';
import type { MembershipLog } from '../../membership/membership-log.ts';

export interface LinkKey {
  readonly identity: Identity;
  /** The secret X25519 key for sealed boxes. */
  readonly boxSecret: Uint8Array;
}

export function linkKeyOf(token: Uint8Array): LinkKey {
  const derive = (use: string): Uint8Array => primitives().sha256(concat([tagOf(3, `personal ${use}`), token]));
  return { identity: identityFromSeed(derive('key')), boxSecret: derive('box') };
}

export function statementsOf(members: MembershipLog): readonly Uint8Array[] {
  return [false, true].flatMap((isExtended) => [...members.signed(isExtended).values()]);
}
