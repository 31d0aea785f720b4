/** The marks and wires of items. Sans-I/O. */
import type { Mark, Wire } from '../../../base/agent.ts';
import { HEAD_POKE, ITEMS_PATH, OWN_POKE, REPLY_POKE, TOMBSTONE_RUMOR } from '../../../marks/reserved-paths.ts';

/** The marks of rumors. An app without items forwards them as unknown, unlike a mark that begins with `gossip-`. */
export { TOMBSTONE_RUMOR };
export const REPLY_RUMOR: Mark = '~reply';

/** The marks of lasting pokes. */
export { HEAD_POKE, OWN_POKE, REPLY_POKE };
/** The rumors that carry these pokes past an app without items. */
export const RUMOR_OF_POKE: ReadonlyMap<Mark, Mark> = new Map([
  [HEAD_POKE, TOMBSTONE_RUMOR],
  [REPLY_POKE, REPLY_RUMOR],
]);

/** `notice` labels the event that tells the agent of news, `expiry` the timer, and the others label pokes. */
export type Purpose = 'head' | 'reply' | 'direct' | 'own' | 'notice' | 'expiry';

export function wireOf(purpose: Purpose, address = ''): Wire {
  return `${ITEMS_PATH}/${purpose}/${address}`;
}

/** The inverse of {@link wireOf}. `undefined` for any other wire. */
export function parseWire(wire: Wire): { readonly purpose: Purpose; readonly address: string } | undefined {
  if (!wire.startsWith(`${ITEMS_PATH}/`)) return undefined;
  const [purpose, address = ''] = wire.slice(ITEMS_PATH.length + 1).split('/');
  return { purpose: purpose as Purpose, address };
}
