/** The paths at which the node reads gossip's state. They are apart from wires.ts, because every page loads them. */
import type { Path } from '../../base/agent.ts';
import { isPeerId, isRumorId } from '../../base/ids.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { CONFIG_PATH } from '../../marks/reserved-paths.ts';
import { PrefixedNames } from './prefixed-names.ts';

/** Peeking here reads the config in effect. */
export const CONFIG_PEEK: Path = `/x${CONFIG_PATH}`;
/** Peeking here says why our `tell` does not allow a peer. */
export const REFUSAL_PEEKS: PrefixedNames<PeerId> = new PrefixedNames('/x/~/gossip/refusal/', isPeerId);
/** Peeking here reads the way of a rumor that waits for a proxy, as `HeldWay`. */
export const HELD_PEEKS: PrefixedNames<RumorId> = new PrefixedNames('/x/~/gossip/held/', isRumorId);
