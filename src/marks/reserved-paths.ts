/** The reserved paths and marks of the gossip wrapper, named as in Urbit's /lib/gossip. Sans-I/O. */

/** Longest path, in bytes of UTF-8. Our choice: four times a name. */
export const MAX_PATH_BYTES = 256;

/** The prefix of the paths, wires and keys that belong to wrappers. */
export const RESERVED = '/~/';

/** Whether a path, wire or key belongs to a wrapper, so that the agent inside must not use it. */
export function isReserved(name: string): boolean {
  return name.startsWith(RESERVED);
}

/** Facts of the inner agent on this path become rumors. */
export const SOURCE_PATH = '/~/gossip/source';

/** Peers subscribe to this path for this node's rumors. The inner agent gets rumors on a wire of the same name. */
export const RUMORS_PATH = '/~/gossip/gossip';

/** The node delivers a fact on this wire when its user's blocks or labels have changed. */
export const TRUST_WIRE = '/~/gossip/trust';

/** A fact on this path changes the config, and a peek reads it. */
export const CONFIG_PATH = '/~/gossip/config';

/** The mark of facts and pokes that change the config. */
export const GOSSIP_CONFIG_MARK = 'gossip-config';

/** The mark of the poke behind `app.publish`, whose data are the effect that `marks.invent` returns. */
export const GOSSIP_PUBLISH_MARK = 'gossip-publish';

/** The key prefix of rumors that are held for a proxy. The rumor's id follows it. */
export const HELD_PATH = '/~/gossip/held/';
/** The key prefixes of a wrapped object's saved calls: each under its id, or packed into numbered segments. */
export const CALLS_PATH = '/object/call/';
export const SEGMENTS_PATH = '/object/segment/';
