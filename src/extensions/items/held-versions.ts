/** Finds the versions of items that have ended while proxy passing held them. */
import { confirmedTimeAt } from '../../base/confirmed-time.ts';
import type { RumorId } from '../../base/ids.ts';
import type { ItemCore } from './core/item-core.ts';
import type { Parsed } from './item-codec.ts';

/** A version that this run has published has only its `address`, and any other rumor of items is `parsed`. */
export interface HeldItem {
  readonly id: RumorId;
  readonly address: string | undefined;
  readonly parsed: Parsed | undefined;
}

/** A proxy applies no head that it holds, but that head ends the earlier versions that it holds, too. */
export function endedAmong(held: readonly HeldItem[], { store, context }: ItemCore): readonly RumorId[] {
  const newest = new Map<string, number>();
  for (const { parsed } of held) {
    if (parsed === undefined || parsed.type === 'reply') continue;
    const { address, version } = parsed.type === 'head' ? parsed.head : parsed.candidate.version.head;
    newest.set(address, Math.max(version, newest.get(address) ?? 0));
  }
  // An item that a wrong clock has ended will return, and needs its stem then.
  const mayExpire = context.setup.isClockConfirmed?.() !== false;
  const isOver = ({ id, address, parsed }: HeldItem): boolean => {
    const entry = context.entries.get(address ?? '');
    if (parsed === undefined)
      return address !== undefined && (entry === undefined ? mayExpire : entry.current?.id !== id);
    if (parsed.type !== 'version') return false;
    const { version } = parsed.candidate;
    return (
      store.isOver(version, confirmedTimeAt(context.nowMs, mayExpire)) ||
      version.head.version < (newest.get(version.head.address) ?? 0)
    );
  };
  return held.filter(isOver).map(({ id }) => id);
}
