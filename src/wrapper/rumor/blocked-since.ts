/** Applies a block to a message that arrived before it, and still waits for the app. */
import type { Bowl, Effect, Trust } from '../../base/agent.ts';
import type { PeerId } from '../../base/ids.ts';
import { COUNTED } from '../effects/reports.ts';

/**
 * A friend's signed message is spared although a blocked peer has brought it, since the friend's own copy counts as a
 * duplicate. Any other message from that peer may be the peer's, under a new key or none. It may also be a friend's,
 * so it is counted.
 * @param by the author, if the message is signed
 * @returns the effects of dropping the message; `undefined` if the app may get it
 */
export function dropIfBlocked(
  src: PeerId | undefined,
  by: PeerId | undefined,
  { trust, group }: Pick<Bowl, 'trust' | 'group'>,
): readonly Effect[] | undefined {
  // A group knows no blocks.
  if (group !== undefined) return undefined;
  if (by !== undefined && trust?.isBlocked(by) === true) return [];
  return src !== undefined && trust?.isBlocked(src) === true ? dropBrought(by, trust) : undefined;
}

/** As {@link dropIfBlocked}, for a message that a blocked peer has brought, or may have. */
export function dropBrought(by: PeerId | undefined, trust: Trust): readonly Effect[] | undefined {
  return by !== undefined && trust.listed?.('targets')?.includes(by) === true ? undefined : [COUNTED.blocked];
}
