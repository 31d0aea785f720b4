/**
 * The saved values that decide who reads a node's groups. They count as trust (saved-trust.ts): an earlier membership
 * log readmits removed members, and an earlier list of groups leads back to a topic that lacks the later removals. The
 * names are those of extensions/groups and extensions/devices, which the store may not import.
 */
import { put, type Operation } from './database/abstract-level-operations.ts';
import { agentKey, agentOf, AgentPart, endsLike, isKeyOf, savedName } from './database/key-layout.ts';

export const GROUPS = 'groups';
const ME = 'hearsay/me';
const TOPIC = /^group\/[0-9a-f]{48}$/;
/**
 * All that a removal writes: the membership log, the current epoch secrets, the sealed boxes that take both to absent
 * members, and the people whose further devices are yet to be removed.
 */
const OF_TOPIC = ['roll', 'secrets', 'keeper-mail', 'app/removed-people'];
/** An entry of the device group's map, without which a device joins a group again that it has left. */
const LEFT = /^map\/[^/]+\/left\/[0-9a-f]{32}\/[0-9a-f]{64}$/;
/** The key of a message is shorter, and need not be decoded. */
const MIN_LEFT_KEY_BYTES = 400;
/** The prefixes of the node's groups, its pending leaves, and its past memberships. */
const OF_GROUPS = ['group/', 'farewell/', 'past/'];
const CBOR_EMPTY_TEXT = 0x60;

export class SavedMembership {
  readonly #isOfGroups = isKeyOf(GROUPS);
  readonly #isOfMe = isKeyOf(ME);
  readonly #mayBeOfTopic = endsLike(OF_TOPIC);

  covers(key: Uint8Array): boolean {
    if (this.#isOfGroups(key)) return OF_GROUPS.some((prefix) => savedName(key).startsWith(prefix));
    // The credentials of the device group, and each friend's list of devices.
    if (this.#isOfMe(key)) return savedName(key) === 'group' || savedName(key).startsWith('friend/');
    if (!this.#mayBeOfTopic(key) && key.length < MIN_LEFT_KEY_BYTES) return false;
    const name = savedName(key);
    return (OF_TOPIC.includes(name) || LEFT.test(name)) && TOPIC.test(agentOf(key));
  }
}

/**
 * Voids the saved id of the node's directory, so that its groups start as on an earlier copy of it: they skip the
 * sequence numbers that lost messages may have had.
 */
export function markGroupsRestored(): Operation {
  return put(agentKey(GROUPS, AgentPart.saved, 'folder'), Uint8Array.of(CBOR_EMPTY_TEXT));
}
