/**
 * The peek paths at which the node reads the wrapper's state. They are apart from reserved-wires-and-keys.ts, because
 * every browser bundle loads these paths, even one without `withGossip`.
 */
import type { Path } from '../../base/agent.ts';
import { isPeerId, isRumorId } from '../../base/ids.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { CONFIG_PATH } from '../../marks/reserved-paths.ts';
import { PrefixedNames } from './prefixed-names.ts';

/** Peeking here reads the config in effect. */
export const CONFIG_PEEK: Path = `/x${CONFIG_PATH}`;
/** Peeking here says why `tell` excludes a peer. */
export const REFUSAL_PEEKS: PrefixedNames<PeerId> = new PrefixedNames('/x/~/gossip/refusal/', isPeerId);
/** Peeking here reads the `HeldRoute` of a rumor that is held for proxy passing. */
export const HELD_PEEKS: PrefixedNames<RumorId> = new PrefixedNames('/x/~/gossip/held/', isRumorId);
