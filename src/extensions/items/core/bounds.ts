/**
 * Who may get an item from this device. An own item's bounds are in its secret, which travels apart from its versions,
 * so a device can have a version without them. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import { FINAL } from '../format/item-format.ts';
import type { ItemContext } from './item-context.ts';
import { isReader } from './readers.ts';
import type { Entry, Secret } from './records.ts';

/** From another device of the user to a friend, and back to this one. */
const DETOUR_HOPS = 2;

/** The highest version whose bounds the secret has. */
export function recordedOf({ version, recorded = version }: Secret): number {
  return recorded;
}

/** Merges the versions of secrets with that of a head, which brings no bounds. */
export function versionsOf(secrets: readonly Secret[], head: number): Pick<Secret, 'version' | 'recorded'> {
  const version = Math.max(head, ...secrets.map((secret) => secret.version));
  const recorded = Math.max(...secrets.map(recordedOf));
  return { version, recorded: recorded < version && version !== FINAL ? recorded : undefined };
}

/**
 * A device that has a labelled item of the user, but not yet its labels, offers it to no friend. An unsigned one may
 * be by whoever gave it its hops, and that person's other devices would take it for a stranger's.
 */
export function mayOffer(context: ItemContext, address: string, { told, hopsFrom }: Entry, peer: PeerId): boolean {
  const { secrets, peers } = context;
  const secret = secrets.get(address);
  if (secret !== undefined && (secret.labels.length > 0 || secret.audience?.hops === 1))
    return isReader(peer, secret, peers);
  if (told !== undefined || peers.isOwn(hopsFrom)) return peers.isOwn(peer);
  return hopsFrom === undefined || peers.personOf(peer) !== peers.personOf(hopsFrom);
}

/** Whether an own version waits for its bounds, or the peer is a reader only because a backup has set them back. */
export function isWithheld(context: ItemContext, address: string, entry: Entry, peer: PeerId): boolean {
  const { inheritances, secrets, peers, setup, isRecovering } = context;
  const { version, via, told } = entry;
  const secret = secrets.get(address);
  if (secret === undefined) return false;
  if (isRecovering && via !== setup.our) return true;
  if (told !== undefined && mayLackLabels(context, entry, secret) && !peers.isOwn(peer)) return true;
  const inheritance = inheritances.get(address);
  return inheritance?.version === version && inheritance.withheld.includes(peers.personOf(peer));
}

/** The bound that the current version of an own item seems to have, and that its secret here lacks. */
export function missingBound(context: ItemContext, address: string, secret: Secret): 'labels' | 'hops' | undefined {
  const { entries, bodies, gossip } = context;
  const entry = entries.get(address);
  const body = bodies.get(address);
  if (entry?.current === undefined || entry.current.version <= recordedOf(secret)) return undefined;
  const isLabelled = body !== undefined && gossip.versionIn(body)?.isLabelled === true;
  if (isLabelled && (secret.labels.length === 0 || mayLackLabels(context, entry, secret))) return 'labels';
  const limit = Math.min(secret.hops ?? Infinity, secret.limit?.hops ?? Infinity);
  return hasFewerHops(context, entry, limit) ? 'hops' : undefined;
}

/** Without an audience, each edit can take one more label from `tell`, which only its record shows. */
function mayLackLabels({ setup, isDiscreet }: ItemContext, { current }: Entry, secret: Secret): boolean {
  if (secret.audience !== undefined || current === undefined || current.version <= recordedOf(secret)) return false;
  // A reissue that release 0.8 signed has no record, and keeps its expiry. Under `pass`, so does a same-day edit.
  return isDiscreet || current.expires > recordedOf(secret) + (setup.ruleOf(current.mark)?.ttlMs ?? 0);
}

/** Whether a version may have started with fewer hops than an edit under this limit would. */
function hasFewerHops({ gossip, peers, isDiscreet }: ItemContext, entry: Entry, limit: number): boolean {
  if (isDiscreet) return (entry.declared?.hops ?? 1) < Math.min(limit, gossip.givenHops);
  return entry.reach + (peers.isOwn(entry.via) ? 0 : DETOUR_HOPS) < Math.min(limit, gossip.config.hops);
}
