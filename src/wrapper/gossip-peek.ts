/** Answers the peeks at the wrapper's own paths, which gossip-view.ts reads. */
import type { Bowl, Path } from '../base/agent.ts';
import { STEMS_PEEK } from '../base/stems.ts';
import type { GossipCore } from './core/gossip-core.ts';
import type { GossipView } from './gossip-view.ts';
import type { Body } from './rumor/decode-body.ts';
import { CONFIG_PEEK, HELD_PEEKS, HOLDING_PEEK, LATEST_PEEK, REFUSAL_PEEKS, ROOM_PEEK } from './saved/peek-paths.ts';
import { stemsView } from './stem-ports.ts';

interface PeekedRun {
  readonly core: GossipCore<Body>;
  readonly latest: GossipView['latest'];
  readonly room: GossipView['room'];
}

/** @param otherwise answers at any other path */
export function peekGossip(
  path: Path,
  { core, latest, room }: PeekedRun,
  bowl: Bowl,
  otherwise: () => unknown,
): unknown {
  if (path === CONFIG_PEEK) return core.config satisfies GossipView['config'];
  if (path === HOLDING_PEEK) return core.hasUnsent satisfies GossipView['isHolding'];
  if (path === LATEST_PEEK) return latest;
  if (path === ROOM_PEEK) return room && { members: room.members, unconfirmed: room.unconfirmed };
  if (path === STEMS_PEEK) return stemsView(core, bowl);
  const peer = REFUSAL_PEEKS.subjectOf(path);
  if (peer !== undefined) return core.refusal(peer) satisfies ReturnType<GossipView['refusal']>;
  const held = HELD_PEEKS.subjectOf(path);
  return held === undefined ? otherwise() : (core.heldRoute(held) satisfies ReturnType<GossipView['heldRoute']>);
}
