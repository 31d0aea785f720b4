/**
 * The wires that `withGossip` uses itself, and the keys of its saved values. All of them start with `/~/gossip/`, which
 * keeps them apart from those of the wrapped agent.
 */
import type { Wire } from '../../base/agent.ts';
import { isPeerId, isRumorId, type PeerId, type RumorId } from '../../base/ids.ts';
import { CONFIG_PATH, HELD_PATH, RUMORS_PATH, SKIP_PATH } from '../../marks/reserved-paths.ts';
import type { PalsList, Timer } from '../core/inputs-and-effects.ts';
import { PrefixedNames } from './prefixed-names.ts';

/** The wires of the watches of targets and leeches. */
export const PALS_WIRES: PrefixedNames<PalsList> = new PrefixedNames('/~/gossip/pals/', isPalsList);
/** The wires of the subscriptions to other peers' rumors. */
export const HEAR_WIRES: PrefixedNames<PeerId> = new PrefixedNames(`${RUMORS_PATH}/`, isPeerId);
/** The wires of the pokes that hand a rumor to a proxy. */
export const PASS_WIRES: PrefixedNames<RumorId> = new PrefixedNames('/~/gossip/pass/', isRumorId);
/** The keys of the saved values for rumors that are held for proxy passing. */
export const HELD_KEYS: PrefixedNames<RumorId> = new PrefixedNames(HELD_PATH, isRumorId);
export const QUARANTINE_KEYS: PrefixedNames<RumorId> = new PrefixedNames('/~/gossip/kept/', isRumorId);
/** The keys of the saved values that record which peers have subscribed before. */
export const SUBSCRIBER_KEYS: PrefixedNames<PeerId> = new PrefixedNames('/~/gossip/subscriber/', isPeerId);
/** The keys of a logged object's positions in its friends' logs. */
export const CURSOR_KEYS: PrefixedNames<PeerId> = new PrefixedNames('/~/gossip/cursor/', isPeerId);
/** The wires of the watches that skip a backlog, and the keys of the unblocks for which that is done. */
export const SKIP_NAMES: PrefixedNames<PeerId> = new PrefixedNames(`${SKIP_PATH}/`, isPeerId);
/** The keys of the newest places of an open network's authors. */
export const AUTHOR_KEYS: PrefixedNames<string> = new PrefixedNames('/~/gossip/author/', isText);
export const OWN_STREAM_KEYS = { signed: '/~/gossip/stream/signed', unsigned: '/~/gossip/stream/unsigned' } as const;
const PALS_TIMERS = new PrefixedNames('/~/gossip/retry/pals/', isPalsList);
const HEAR_TIMERS = new PrefixedNames('/~/gossip/retry/hear/', isPeerId);
const EMBARGO_TIMERS = new PrefixedNames('/~/gossip/embargo/', isRumorId);
const LEAVE_TIMERS = new PrefixedNames('/~/gossip/leave/', isRumorId);
const OVERLAY_TIMER = '/~/gossip/retry/overlay';

export const CONFIG_KEY: string = CONFIG_PATH;
export const BLOCK_HORIZON_KEY = '/~/gossip/blocks';
export const TURNED_DOWN_KEY = '/~/gossip/turned-down';
/** On these wires, a subscriber from a pause (`hops: 0`) leaves the wrapped agent, and subscribes to it again. */
export const LEAVE_AGAIN_WIRE: Wire = '/~/gossip/again/leave';
export const WATCH_AGAIN_WIRE: Wire = '/~/gossip/again/watch';
export const OVERLAY_WIRE: Wire = '/~/gossip/overlay';

export function isOurs(wire: Wire): boolean {
  return wire.startsWith('/~/gossip/');
}

export function timerWire(timer: Timer): Wire {
  switch (timer.of) {
    case 'pals':
      return PALS_TIMERS.of(timer.list);
    case 'hear':
      return HEAR_TIMERS.of(timer.peer);
    case 'embargo':
      return EMBARGO_TIMERS.of(timer.id);
    case 'leave':
      return LEAVE_TIMERS.of(timer.id);
    case 'overlay':
      return OVERLAY_TIMER;
  }
}

/** Tells which timer of the gossip core a wire names; `undefined` if the wire does not belong to such a timer. */
export function timerOf(wire: Wire): Timer | undefined {
  const list = PALS_TIMERS.subjectOf(wire);
  if (list !== undefined) return { of: 'pals', list };
  const peer = HEAR_TIMERS.subjectOf(wire);
  if (peer !== undefined) return { of: 'hear', peer };
  const embargoed = EMBARGO_TIMERS.subjectOf(wire);
  if (embargoed !== undefined) return { of: 'embargo', id: embargoed };
  const leaving = LEAVE_TIMERS.subjectOf(wire);
  if (leaving !== undefined) return { of: 'leave', id: leaving };
  return wire === OVERLAY_TIMER ? { of: 'overlay' } : undefined;
}

function isText(text: unknown): text is string {
  return typeof text === 'string';
}

function isPalsList(text: unknown): text is PalsList {
  return text === 'targets' || text === 'leeches';
}
