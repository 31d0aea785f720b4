/**
 * A group's credentials, and the topic name, id and signing contexts that derive from them (docs/protocol/groups.md,
 * "Credentials" and "Derived names"). Sans-I/O.
 */
import { signaturePrefix } from '../../../base/agent-ed25519-signatures.ts';
import { concat } from '../../../base/util/concat.ts';
import { primitives } from '../../../base/crypto/index.ts';
import { ID_BYTES, readHex, writeHex, type PeerId } from '../../../base/ids.ts';

/** The values that a device needs to take part in a group. They travel on an encrypted link, never in an invite. */
export interface GroupCredentials {
  readonly creator: PeerId;
  readonly secret: Uint8Array;
  /** The group protocol version. 1 if absent. */
  readonly rules?: number | undefined;
  /** The protocol version under which the group was created. Set only after an upgrade. */
  readonly began?: number | undefined;
  /** `me` for the device group. It separates that group's signing contexts from those of other groups. */
  readonly purpose?: string | undefined;
}

/** The oldest group protocol version that a node runs, and that of every device group. */
export const PROTOCOL_V2 = 2;
/** The newest group protocol version that this node speaks. */
export const NEWEST_PROTOCOL = 3;

/** The kinds of signed payloads. From group protocol v3 on, a signature of one kind is invalid for the others. */
export type SignedKind = 'statement' | 'message' | 'ephemeral' | 'map';

const encoder = new TextEncoder();

/** Copies only the credentials out of a larger record, such as a saved group. */
export function credentialsOf({ creator, secret, rules, began, purpose }: GroupCredentials): GroupCredentials {
  return { creator, secret, rules, began, purpose };
}

export function versionOf({ rules = 1 }: Pick<GroupCredentials, 'rules'>): number {
  return rules;
}

/** Whether a node can run the group. @param newest the newest version that it speaks. `NaN` speaks none */
export function isSpoken(group: Pick<GroupCredentials, 'rules'>, newest: number = NEWEST_PROTOCOL): boolean {
  return versionOf(group) <= newest;
}

/** Whether the group's protocol version is v3 or later. */
export function isAboveV2(group: Pick<GroupCredentials, 'rules'>): boolean {
  return !isSpoken(group, PROTOCOL_V2);
}

/** Whether the group's protocol version is lower than `version`. */
export function isBelow(group: Pick<GroupCredentials, 'rules'>, version: number): boolean {
  return versionOf(group) < version;
}

/** The credentials that the group has after an upgrade to the next protocol version. */
export function successorOf({ rules = 1, began = rules, ...group }: GroupCredentials): GroupCredentials {
  return { ...group, rules: rules + 1, began };
}

/** The credentials under which a group runs: one of v1 moves to v2. */
export function pastV1<Group extends GroupCredentials>(group: Group): Group {
  return versionOf(group) === 1 ? { ...group, rules: PROTOCOL_V2, began: 1 } : group;
}

/** A domain separation tag. From v2 on a zero byte ends it, so that no tag is a prefix of another. */
export function tagOf(rules: number, use: string): Uint8Array {
  return encoder.encode(rules === 1 ? `hearsay/1 ${use}` : `hearsay/${rules} ${use}\0`);
}

/** The domain separation tag of sealed boxes. A device keeps its key in an upgrade, and v2 must not open v3's. */
export function sealedBoxTagOf(rules: number): Uint8Array {
  return rules < 3 ? encoder.encode('hearsay/1 letter\0') : tagOf(rules, 'letter');
}

/** The number of hex digits of the SHA-256 by which statements name an epoch secret. */
export function secretDigitsOf(rules: number): number {
  return rules < 3 ? 32 : 64;
}

/** The name of a group's topic, which only holders of the credentials know. It also commits to the creator. */
export function topicOf(credentials: GroupCredentials): string {
  return `group/${readHex(nameFor('group', credentials), 0, 24)}`;
}

/** The prefix of all that members sign, so that no signature is valid elsewhere. From v2 on it hides the topic. */
export function contextOf(credentials: GroupCredentials, kind: SignedKind = 'statement'): Uint8Array {
  const { rules = 1, purpose = 'group' } = credentials;
  if (rules === 1) return signaturePrefix(topicOf(credentials));
  return concat([tagOf(rules, `${rules === 2 ? purpose : kind} signature`), nameFor(`${purpose} name`, credentials)]);
}

/** The group id, which stays the same across upgrades. It reveals neither the secret nor the topic. */
export function idOfGroup({ began, ...credentials }: GroupCredentials): string {
  const topic = topicOf({ ...credentials, rules: began ?? credentials.rules });
  return primitives()
    .sha256Hex(encoder.encode(`hearsay/1 group id ${topic}`))
    .slice(0, 32);
}

/** The signing context of the group's version, and then of each earlier version that it has had. */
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
