/** The conversations on the page, which one is open, and what is new in the others. */
import { computed, effect, signal } from '@preact/signals';
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { GroupView, Message } from '../lines.ts';
import { talkSince } from '../talk.ts';
import { show } from './graph/playback.ts';
import { all, beyond, drafts, groups, messages, myId, nameOf, person, place, spoken } from './state.ts';
import { list } from './words.ts';

const SEEN = 'seen';
/** Characters of a message in the title of the tab. */
const MAX_TITLE = 60;

/** Groups with somebody in them, and those that have a name of their own. */
export const talks: ReadonlySignal<readonly GroupView[]> = computed(() =>
  beyond.value === undefined
    ? groups.value.filter(({ name, people }) => people.length > 1 || talkSince(name) === undefined)
    : [],
);

/** What stands in each conversation, the oldest first. */
const said = computed(() => {
  const found = new Map<string, Message[]>();
  for (const message of messages.value.values()) {
    const { group = '' } = message;
    found.set(group, [...(found.get(group) ?? []), message]);
  }
  for (const each of found.values()) each.sort((a, b) => (a.order ?? a.at) - (b.order ?? b.at));
  return found;
});

export function messagesIn(name: string): readonly Message[] {
  return said.value.get(name) ?? [];
}

/** People call a talk by who is in it. */
export function titleOf(name: string): string {
  if (name === '') return 'Friends and theirs';
  return talkSince(name) === undefined ? name : list(othersIn(name)) || 'Just you';
}

export function othersIn(name: string): readonly string[] {
  const group = groups.value.find((one) => one.name === name);
  return group?.people.filter(({ me }) => !me).map(({ id }) => id) ?? [];
}

export function open(name: string): void {
  [place.value, person.value] = [name, ''];
  show(messagesIn(name).at(-1)?.id ?? '');
}

/** By conversation: the last message that was on the screen. */
const seen: Signal<Readonly<Record<string, string>>> = signal(
  JSON.parse(localStorage.getItem(SEEN) ?? '{}') as Readonly<Record<string, string>>,
);
const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => (isVisible.value = !document.hidden));

/** Messages of others that nobody has seen on this page. */
export function newIn(name: string): readonly Message[] {
  const all = messagesIn(name);
  const last = seen.value[name];
  // At the first visit, nothing is new but what comes from then on.
  return last === undefined
    ? []
    : all.slice(all.findLastIndex(({ id }) => id === last) + 1).filter(({ mine }) => !mine);
}

/** Which groups had somebody in them. `undefined` before the node has told. */
let known: ReadonlySet<string> | undefined;

/** Opens the conversation that somebody just came to, or the latest. */
effect(() => {
  if (all.value === undefined) return;
  const names = talks.value.map(({ name }) => name);
  const came = known && names.find((name) => !known!.has(name));
  const isFirst = known === undefined;
  known = new Set(names);
  const current = place.peek();
  if (came !== undefined) {
    spoken.value = `${list(othersIn(came))} ${othersIn(came).length === 1 ? 'is' : 'are'} here`;
    // Whoever is writing goes on, to the same people.
    if ((drafts.peek()[current]?.text ?? '') === '') open(came);
  } else if (isFirst || (current !== '' && !known.has(current))) {
    const latest = [...messages.peek().values()].at(-1)?.group ?? '';
    open(names.includes(latest) ? latest : (names.at(-1) ?? ''));
  }
});

effect(() => {
  if (all.value === undefined || beyond.value !== undefined) return;
  const names = ['', ...talks.value.map(({ name }) => name)];
  const now = names.map((name) => {
    const last = messagesIn(name).at(-1)?.id ?? '';
    return [name, isVisible.value && name === place.value ? last : (seen.peek()[name] ?? last)] as const;
  });
  seen.value = Object.fromEntries(now);
  localStorage.setItem(SEEN, JSON.stringify(seen.value));
});

effect(() => {
  const news = ['', ...talks.value.map(({ name }) => name)].flatMap(newIn);
  const latest = news.at(-1);
  const start = latest === undefined ? '' : `(${news.length}) ${nameOf(latest.from ?? myId.value)}: `;
  document.title = latest === undefined ? 'hearsay' : start + [...latest.text].slice(0, MAX_TITLE).join('');
});
