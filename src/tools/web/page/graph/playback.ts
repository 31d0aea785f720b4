/**
 * Which message the picture shows, and how far it has got there. It plays slower than it was: one hop after another.
 */
import { batch, signal } from '@preact/signals';
import type { Signal } from '@preact/signals';
import type { HopView } from '../../page-protocol.ts';

export const shown: Signal<string> = signal('');
/** The user chose it, so a new one does not take its place. */
export const isHeld: Signal<boolean> = signal(false);
/** Hops of the shown message that are under way or done. */
export const drawn: Signal<readonly HopView[]> = signal([]);

const FLIGHT_MS = 520;
/** How long a message is shown before the next one: until it has arrived. People do not wait for each other. */
const SHOWN_MS = 800;
/** Pretend friends do: there is time to read it and, if it is ours, who did not get it. */
const PRACTICE_MS = 3_500;
const PRACTICE_OURS_MS = 5_000;
/** Messages whose hops we remember: a few more than the page lists. */
const MAX_TRACKED_MESSAGES = 300;

const hopsByMessage = new Map<string, HopView[]>();
/** When the shown message gets to each peer. */
let arrivals = new Map<string, number>();
let timers: ReturnType<typeof setTimeout>[] = [];
let next: ReturnType<typeof setTimeout> | undefined;
let shownUntil = 0;
let isPractice = false;
/** The shown message is ours. */
let isOurs = false;

/** Plays the way of a message, from its start. */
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

/** @param practises the friends are pretend ones */
export function reset(hops: readonly HopView[], practises: boolean): void {
  isPractice = practises;
  hopsByMessage.clear();
  for (const hop of hops) note(hop);
}

/**
 * A message went on. If it is a new one, it is shown when the last one has had its time.
 * @param isOpen its conversation is on the screen
 */
export function hopped(hop: HopView, isOpen: boolean): void {
  const isNew = note(hop);
  if (hop.message === shown.value) return animate(hop);
  if (!isNew || !isOpen || isHeld.value) return;
  clearTimeout(next);
  // A pretend friend's answer to us stays until the user goes on.
  const isAnswer = isPractice && isOurs;
  next = setTimeout(() => !isHeld.value && show(hop.message, isAnswer), Math.max(0, shownUntil - Date.now()));
}

/** Those through whom a message went to a peer, from the one who said it. Empty if it did not get there. */
export function pathTo(id: string, peer: string): readonly string[] {
  const sender = new Map(
    (hopsByMessage.get(id) ?? []).flatMap((hop) => (hop.isCopy ? [] : [[hop.to, hop.from] as const])),
  );
  const way = [peer];
  for (let from = sender.get(peer); from !== undefined && !way.includes(from); from = sender.get(from))
    way.unshift(from);
  return way.length > 1 ? way : [];
}

/** Who said it, if we know of all its hops. */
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
