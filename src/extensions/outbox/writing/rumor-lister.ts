/** Turns one app's rumors into entries: small ones as they are, and the others as references to bodies. I/O adapter. */
import { VERSION_SUFFIX } from '../../../marks/keyed-marks.ts';
import { parseRumor } from '../../../marks/rumor-format.ts';
import type { BodyUploads } from './body-uploads.ts';
import { hexOf } from '../core/read-position.ts';
import type { ReferenceEntry, RumorEntry } from '../format/entries.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';

/** `full`: the reference is listed, but no relay had room for its body. */
export type Listed =
  | { readonly state: 'stored' | 'full'; readonly entry: RumorEntry | ReferenceEntry }
  | { readonly state: 'over' | 'failed' };

/** From this size, a request for a body costs less than a copy for each reader and forwarder (our choice). */
export const BODY_FROM_BYTES = 1_024;

/** @param lifeMs that of the envelope which will list it */
export async function listed(
  rumor: RumorEntry,
  uploads: BodyUploads,
  sessions: readonly KeeperSession[],
  lifeMs?: number,
): Promise<Listed> {
  const { id, hops, body, names } = rumor;
  // A version is always a body, so that its uploader can erase it while the forwarders are away.
  if (body.length < BODY_FROM_BYTES && !isVersion(body)) return { state: 'stored', entry: rumor };
  const listing = await uploads.list(hexOf(id), body, hops, sessions, lifeMs);
  return 'key' in listing
    ? { state: listing.state, entry: { type: 'reference', id, hops, key: listing.key, names } }
    : listing;
}

export function isVersion(body: Uint8Array): boolean {
  const rumor = parseRumor(body, Infinity);
  return typeof rumor !== 'string' && rumor.mark.endsWith(VERSION_SUFFIX);
}
