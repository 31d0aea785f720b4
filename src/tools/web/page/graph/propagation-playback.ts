/**
 * Chooses the message that the drawing of the friend graph shows, and replays its transmissions from peer to peer
 * (hops) in slow motion.
 */
import { batch, signal, type Signal } from '@preact/signals';
import type { HopView } from '../../page-protocol.ts';

export const shown: Signal<string> = signal('');
/** Whether the message whose path the friend graph animates is pinned, so that a new message does not replace it. */
export const isHeld: Signal<boolean> = signal(false);
/** The shown message's hops whose animation has started. */
export const drawn: Signal<readonly HopView[]> = signal([]);

const FLIGHT_MS = 520;
/** The minimum display time of a message: just long enough for its animation, since real chats move fast. */
const SHOWN_MS = 800;
/** The display time in the demo: long enough to read the message and, for the user's own, its delivery states. */
const PRACTICE_MS = 3_500;
const PRACTICE_OURS_MS = 5_000;
/** The most messages whose hops are retained: somewhat more than the page lists. */
const MAX_TRACKED_MESSAGES = 300;

const hopsByMessage = new Map<string, HopView[]>();
/** For each peer, the time at which the message that the friend graph is animating arrives at that peer's avatar. */
let arrivals = new Map<string, number>();
let timers: ReturnType<typeof setTimeout>[] = [];
let next: ReturnType<typeof setTimeout> | undefined;
let shownUntil = 0;
let isPractice = false;
/** Whether the message that the friend graph is animating is one that the user has just sent. */
let isOurs = false;

/**
 * Shows a message in the drawing of the friend graph, and animates its transmissions from peer to peer from the start.
 */
export function show(id: string, hold = false, ours = false): void {
  for (const timer of [...timers, next]) clearTimeout(timer);
  isOurs = ours;
  [timers, arrivals, shownUntil] = [[], new Map(), Date.now() + displayMs()];
  batch(() => {
    [shown.value, isHeld.value, drawn.value] = [id, hold, []];
  });
  for (const hop of hopsByMessage.get(id) ?? []) animate(hop);
}

function displayMs(): number {
  if (!isPractice) return SHOWN_MS;
  return isOurs ? PRACTICE_OURS_MS : PRACTICE_MS;
}

/** Replaces all hops with those of a snapshot. @param practises whether the demo is running */
export function reset(hops: readonly HopView[], practises: boolean): void {
  isPractice = practises;
  hopsByMessage.clear();
  for (const hop of hops) note(hop);
}

/**
 * Records a hop. The first hop of a new message shows that message, after the current one's display time.
 * @param isOpen whether the message's conversation is open
 */
export function hopped(hop: HopView, isOpen: boolean): void {
  const isNew = note(hop);
  if (hop.message === shown.value) return animate(hop);
  if (!isNew || !isOpen || isHeld.value) return;
  clearTimeout(next);
  // In the demo, the message after the user's own is a reply to it, so pin that.
  const isAnswer = isPractice && isOurs;
  next = setTimeout(() => !isHeld.value && show(hop.message, isAnswer), Math.max(0, shownUntil - Date.now()));
}

/** Returns the path of a message's first copy from its author to a peer; empty if the peer did not receive it. */
export function pathTo(id: string, peer: string): readonly string[] {
  const sender = new Map(
    (hopsByMessage.get(id) ?? []).flatMap((hop) => (hop.isCopy ? [] : [[hop.to, hop.from] as const])),
  );
  const way = [peer];
  for (let from = sender.get(peer); from !== undefined && !way.includes(from); from = sender.get(from))
    way.unshift(from);
  return way.length > 1 ? way : [];
}

/** Returns the sender of the hop with the most hops left, which is the author if all hops are known. */
export function authorOf(id: string): string {
  const way = hopsByMessage.get(id) ?? [];
  return (
    way.reduce<HopView | undefined>(
      (first, hop) => (first !== undefined && first.hops >= hop.hops ? first : hop),
      undefined,
    )?.from ?? ''
  );
}

function note(hop: HopView): boolean {
  const way = hopsByMessage.get(hop.message);
  if (way !== undefined) way.push(hop);
  else hopsByMessage.set(hop.message, [hop]);
  if (hopsByMessage.size > MAX_TRACKED_MESSAGES) hopsByMessage.delete(hopsByMessage.keys().next().value!);
  return way === undefined;
}

function animate(hop: HopView): void {
  const now = Date.now();
  const start = Math.max(now, arrivals.get(hop.from) ?? now);
  if (!arrivals.has(hop.from)) arrivals.set(hop.from, start);
  if (!hop.isCopy && !arrivals.has(hop.to)) arrivals.set(hop.to, start + FLIGHT_MS);
  timers.push(setTimeout(() => (drawn.value = [...drawn.value, hop]), start - now));
}
