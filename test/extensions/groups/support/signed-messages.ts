/** Signs stored messages outside a core, in the format of each version of the group protocol. */
import type { PeerId } from '../../../../src/base/ids.ts';
import { concat } from '../../../../src/base/util/concat.ts';
import { contextOf, type GroupCredentials } from '../../../../src/extensions/groups/keys/group-credentials.ts';
import { linkTo, signed } from '../../../../src/extensions/groups/keys/keyring.ts';
import type { Entry } from '../../../../src/extensions/groups/messages/message-log.ts';
import { protocolOf } from '../../../../src/extensions/groups/protocol-versions.ts';
import type { Identity } from '../../../../src/transport/identity.ts';

export interface Said {
  readonly number: number;
  readonly at: number;
  readonly data: unknown;
  readonly before?: Uint8Array | undefined;
  /** By default the signer. */
  readonly author?: PeerId;
}

/** The group that reads messages which were signed under this version. One of v1 has moved to v2. */
export function groupFor(version: number, group: Pick<GroupCredentials, 'creator' | 'secret'>): GroupCredentials {
  return version === 1 ? { ...group, rules: 2, began: 1 } : { ...group, rules: version };
}

/** Signs under the version with which the group began. @param change alters the body before it is signed */
export function signedMessage(
  signer: Identity,
  { began, ...group }: GroupCredentials,
  { number, at, data, before, author = signer.id }: Said,
  change = (body: unknown): unknown => body,
): Uint8Array {
  const context = contextOf({ ...group, rules: began ?? group.rules }, 'message');
  const sign = (body: unknown): Uint8Array =>
    signed(author, (bytes) => signer.sign(concat([context, bytes])), change(body));
  if (began === 1) return sign([number, at, data, linkTo(before)]);
  const position = { author, number, at, order: number, before: before && ({ signed: before } as Entry) };
  return protocolOf(group).messages.signed(position, { data }, sign).signed;
}
