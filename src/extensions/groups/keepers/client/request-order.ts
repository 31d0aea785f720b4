/** Decides which of a group's chains at keepers have to wait for others, for `keeper-sync.ts`. Sans-I/O. */
import { awaitsMembership, isReadOut, stateOf, type RemoteChain, type RemoteStore } from './remote-store-state.ts';

/** The timeout for a keeper's answer, and for the next part of another member's delta, in ms. */
export const TIMEOUT_MS = 10_000;

export interface Ordering {
  /** All stores to which this device subscribes. */
  readonly stores: readonly RemoteStore[];
  /** The replicas that are read first. */
  readonly first: readonly string[];
  /** Whether this device reads by a personal link. */
  readonly isOpening: boolean;
}

/** Whether a chain cannot start a request now. */
export function isBusy(ordering: Ordering, store: RemoteStore, chain: RemoteChain, nowMs: number): boolean {
  const { stores, first, isOpening } = ordering;
  if (store.states === undefined || chain.job !== undefined || nowMs < chain.restUntilMs) return true;
  if (stores.some((other) => other.keeper === store.keeper && comesFirst(other, store, isOpening))) return true;
  const [, tip, mark] = stateOf(store, chain);
  // A tip without a `mark` means that another member is uploading in parts. Wait up to `TIMEOUT_MS` for the next.
  if (tip !== '' && mark === '' && nowMs < chain.changedMs + TIMEOUT_MS && nowMs >= chain.changedMs) return true;
  // Wait while this device is downloading the same replica from another store, since that download may bring the
  // same data as this store has.
  if (stores.some(({ chains }) => chains.get(chain.name)?.job?.type === 'read')) return true;
  return awaitsMembership(store, chain, first, nowMs);
}

/**
 * The new store at a keeper waits until the old one is read, and then gets only what that lacks. The opener of a
 * personal link reads the new one first, which usually spares it the copies in the old ones.
 */
function comesFirst(one: RemoteStore, next: RemoteStore, isOpening: boolean): boolean {
  if (isOpening) return next.isOld && !one.isOld && !one.isArchive && !one.isMemberHosted && !isReadOut(one);
  return one.isOld && !next.isOld && !next.isMemberHosted;
}
