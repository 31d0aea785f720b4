/**
 * Applies a block to the waiting messages whose sender proxy passing has erased. Any of them may be the blocked
 * peer's, so a block drops all that have arrived before it. The app saves how far its latest block reaches.
 */
import { save, type Bowl, type Effect, type Rumor } from '../../base/agent.ts';
import type { PeerId, RumorId } from '../../base/ids.ts';
import { hostOf, type InboxHost } from '../../base/wrapper-host.ts';
import { UNKNOWN_SENDER } from '../inner-agent.ts';
import { dropBrought, dropIfBlocked } from '../rumor/blocked-since.ts';
import type { ShownData } from '../rumor/decode-body.ts';
import { BLOCK_HORIZON_KEY, QUARANTINE_KEYS } from './reserved-names.ts';

interface BlockHorizon {
  /** The blocks that the app has noted. A block can be made while the app does not run. */
  readonly blocked: readonly PeerId[];
  /** How often the horizon has moved. A message that waits outside the log notes this number. */
  readonly epoch: number;
  /** The newest rumor in the log, and the quarantined ones, at the latest block. */
  readonly logTo: number;
  readonly quarantined: readonly RumorId[];
}

/** Moves the horizon if the user has blocked somebody. Only an app that has had `pass` saves one. */
export function noteBlocks(isPassing: boolean, bowl: Bowl): readonly Effect[] {
  const before = horizonIn(bowl.saved);
  const blocked = before === undefined && !isPassing ? undefined : bowl.trust?.listed?.('blocked');
  if (blocked === undefined) return [];
  const saving = (horizon: BlockHorizon): readonly Effect[] => [save(BLOCK_HORIZON_KEY, horizon)];
  if (before === undefined) return saving({ blocked, epoch: 0, logTo: 0, quarantined: [] });
  const last = hostOf(bowl).logNumberOf();
  if (hasNew(blocked, before)) {
    const quarantined = [...bowl.saved.keys()].flatMap((key) => QUARANTINE_KEYS.subjectOf(key) ?? []);
    return saving({ blocked, epoch: before.epoch + 1, logTo: last, quarantined });
  }
  // The numbers of a log that is not stored begin anew at each start.
  const isCurrent = blocked.length === before.blocked.length && before.logTo <= last;
  return isCurrent ? [] : saving({ ...before, blocked, logTo: Math.min(before.logTo, last) });
}

/**
 * Spares the tombstones of items, since their loss would keep a withdrawn item.
 * @returns the effects of dropping the message; `undefined` if the app may get it
 */
export function dropIfSuspect(id: RumorId, { by, carried }: ShownData, bowl: Bowl): readonly Effect[] | undefined {
  const horizon = bowl.src === bowl.our && carried?.isInternal !== true ? horizonIn(bowl.saved) : undefined;
  const { trust } = bowl;
  if (horizon === undefined || trust === undefined) return undefined;
  const number = hostOf(bowl).logNumberOf(id);
  const isEarlier = (number > 0 && number <= horizon.logTo) || horizon.quarantined.includes(id);
  // The news of a block can be queued behind this message.
  return isEarlier || hasNew(trust.listed?.('blocked') ?? [], horizon) ? dropBrought(by, trust) : undefined;
}

/** For a message that begins to wait in `incoming` or in the inbox. */
export function blockEpochOf(host: InboxHost): number {
  return horizonIn(host.saved())?.epoch ?? 0;
}

/** As {@link dropIfSuspect}, for a message that has waited since this epoch. Its sender may also be known. */
export function dropIfBlockedSince(
  epoch: number,
  { src, by }: Pick<Rumor, 'src' | 'by'>,
  context: Pick<Bowl, 'trust' | 'group'>,
  host: InboxHost,
): readonly Effect[] | undefined {
  const dropped = dropIfBlocked(src, by, context);
  const horizon = dropped === undefined && src === UNKNOWN_SENDER ? horizonIn(host.saved()) : undefined;
  const { trust } = context;
  if (horizon === undefined || trust === undefined) return dropped;
  return epoch < horizon.epoch || hasNew(trust.listed?.('blocked') ?? [], horizon) ? dropBrought(by, trust) : undefined;
}

function horizonIn(saved: Bowl['saved']): BlockHorizon | undefined {
  return saved.get(BLOCK_HORIZON_KEY) as BlockHorizon | undefined;
}

function hasNew(blocked: readonly PeerId[], horizon: BlockHorizon): boolean {
  const known = new Set(horizon.blocked);
  return blocked.some((peer) => !known.has(peer));
}
