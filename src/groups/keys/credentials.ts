/** What somebody has to know to take part in a group, and the names that follow from it. Pure. */
import { signaturePrefix } from '../../base/agent-signature.ts';
import { concat } from '../../base/util/concat.ts';
import { primitives } from '../../base/crypto/index.ts';
import { ID_BYTES, readHex, writeHex } from '../../base/ids.ts';
import type { PeerId } from '../../base/ids.ts';

/** Nodes hand it over on an encrypted link, never in an invite. */
export interface GroupCredentials {
  readonly creator: PeerId;
  readonly secret: Uint8Array;
  /** Which rules the group has. By default, the first ones. */
  readonly rules?: number | undefined;
  /** Which rules it began with, if it has moved to others since. */
  readonly began?: number | undefined;
  /** Groups for something else than friends have signatures of their own. */
  readonly purpose?: string | undefined;
}

/** The newest version of the group protocol that release 9ff840f speaks. It takes every higher number for this one. */
export const PROTOCOL_V2 = 2;
/** The newest version that this node speaks. */
export const NEWEST_PROTOCOL = 3;

/** The kinds of signed payloads. From group protocol v3 on, a signature of one kind is invalid for the others. */
export type SignedKind = 'statement' | 'message' | 'ephemeral' | 'map';

const encoder = new TextEncoder();

/** Without what else we know of the group. */
export function credentialsOf({ creator, secret, rules, began, purpose }: GroupCredentials): GroupCredentials {
  return { creator, secret, rules, began, purpose };
}

/** The protocol version of a group. */
export function versionOf({ rules = 1 }: Pick<GroupCredentials, 'rules'>): number {
  return rules;
}

/** Whether a node can run the group. @param newest the newest version that it speaks. `NaN` speaks none */
export function isSpoken(group: Pick<GroupCredentials, 'rules'>, newest: number = NEWEST_PROTOCOL): boolean {
  return versionOf(group) <= newest;
}

/** Whether release 9ff840f must not see the group, which it would take for one of v2. */
export function isAboveV2(group: Pick<GroupCredentials, 'rules'>): boolean {
  return !isSpoken(group, PROTOCOL_V2);
}

/** Whether the group has yet to move to that version. */
export function isBelow(group: Pick<GroupCredentials, 'rules'>, version: number): boolean {
  return versionOf(group) < version;
}

/** Where a group goes on under the next protocol version. */
export function successorOf({ rules = 1, began = rules, ...group }: GroupCredentials): GroupCredentials {
  return { ...group, rules: rules + 1, began };
}

/**
 * What stands before the use of a hash or a key. Since the second rules, a zero byte ends it, so that no use begins
 * like another.
 */
export function tagOf(rules: number, use: string): Uint8Array {
  return encoder.encode(rules === 1 ? `hearsay/1 ${use}` : `hearsay/${rules} ${use}\0`);
}

/** The domain tag of letters. A device keeps its key for letters in an upgrade, and v2 must not read those of v3. */
export function sealedBoxTagOf(rules: number): Uint8Array {
  return rules < 3 ? encoder.encode('hearsay/1 letter\0') : tagOf(rules, 'letter');
}

/** The hex digits of the SHA-256 by which statements name a secret. */
export function secretDigitsOf(rules: number): number {
  return rules < 3 ? 32 : 64;
}

/** The name of a group's topic, which only members know. It also stands for its creator. */
export function topicOf(credentials: GroupCredentials): string {
  return `group/${readHex(nameFor('group', credentials), 0, 24)}`;
}

/**
 * What stands before everything that members sign, so that it counts in no other group. It never changes, and says
 * nothing about the topic.
 */
export function contextOf(credentials: GroupCredentials, kind: SignedKind = 'statement'): Uint8Array {
  const { rules = 1, purpose = 'group' } = credentials;
  if (rules === 1) return signaturePrefix(topicOf(credentials));
  return concat([tagOf(rules, `${rules === 2 ? purpose : kind} signature`), nameFor(`${purpose} name`, credentials)]);
}

/** Members know a group again by this, also when it has moved. Nobody else learns anything from it. */
export function idOfGroup({ began, ...credentials }: GroupCredentials): string {
  const topic = topicOf({ ...credentials, rules: began ?? credentials.rules });
  return primitives()
    .sha256Hex(encoder.encode(`hearsay/1 group id ${topic}`))
    .slice(0, 32);
}

/** The same, and then the context of each earlier version that the group has had, the newest first. */
export function contextsOf({ began, ...credentials }: GroupCredentials, kind?: SignedKind): readonly Uint8Array[] {
  const now = versionOf(credentials);
  return [3, 2, 1]
    .filter((rules) => rules <= now && rules >= (began ?? now))
    .map((rules) => contextOf({ ...credentials, rules }, kind));
}

function nameFor(use: string, { creator, secret, rules = 1 }: GroupCredentials): Uint8Array {
  const author = new Uint8Array(ID_BYTES);
  writeHex(creator, author, 0);
  return primitives().sha256(concat([tagOf(rules, use), author, secret]));
}
