/** The conversations on the page, which one is open, and what is new in the others. */
import { computed, effect, signal } from '@preact/signals';
import type { ReadonlySignal, Signal } from '@preact/signals';
import type { GroupView, MessageView } from '../page-protocol.ts';
import { autoGroupCreatedMs } from '../default-chat.ts';
import { show } from './graph/playback.ts';
import { all, demoGraph, drafts, groups, messages, myId, nameOf, person, conversation, announcement } from './state.ts';
import { list } from './format.ts';

const SEEN = 'seen';
/** Characters of a message in the title of the tab. */
const MAX_TITLE = 60;

/** Groups with somebody in them, and those that have a name of their own. */
export const conversations: ReadonlySignal<readonly GroupView[]> = computed(() =>
  demoGraph.value === undefined
    ? groups.value.filter(({ name, people }) => people.length > 1 || autoGroupCreatedMs(name) === undefined)
    : [],
);

/** What stands in each conversation, the oldest first. */
const messagesByConversation = computed(() => {
  const found = new Map<string, MessageView[]>();
  for (const message of messages.value.values()) {
    const { group = '' } = message;
    found.set(group, [...(found.get(group) ?? []), message]);
  }
  for (const each of found.values()) each.sort((a, b) => (a.order ?? a.at) - (b.order ?? b.at));
  return found;
});

export function messagesIn(name: string): readonly MessageView[] {
  return messagesByConversation.value.get(name) ?? [];
}

/** People call a talk by who is in it. */
export function titleOf(name: string): string {
  if (name === '') return 'Friends and theirs';
  return autoGroupCreatedMs(name) === undefined ? name : list(othersIn(name)) || 'Just you';
}

export function othersIn(name: string): readonly string[] {
  const group = groups.value.find((one) => one.name === name);
  return group?.people.filter(({ me }) => !me).map(({ id }) => id) ?? [];
}

export function open(name: string): void {
  [conversation.value, person.value] = [name, ''];
  show(messagesIn(name).at(-1)?.id ?? '');
}

/** By conversation: the last message that was on the screen. */
const seen: Signal<Readonly<Record<string, string>>> = signal(
  JSON.parse(localStorage.getItem(SEEN) ?? '{}') as Readonly<Record<string, string>>,
);
const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => (isVisible.value = !document.hidden));

/** Messages of others that nobody has seen on this page. */
export function unreadIn(name: string): readonly MessageView[] {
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
  const names = conversations.value.map(({ name }) => name);
  const came = known && names.find((name) => !known!.has(name));
  const isFirst = known === undefined;
  known = new Set(names);
  const current = conversation.peek();
  if (came !== undefined) {
    announcement.value = `${list(othersIn(came))} ${othersIn(came).length === 1 ? 'is' : 'are'} here`;
    // Whoever is writing goes on, to the same people.
    if ((drafts.peek()[current]?.text ?? '') === '') open(came);
  } else if (isFirst || (current !== '' && !known.has(current))) {
    const latest = [...messages.peek().values()].at(-1)?.group ?? '';
    open(names.includes(latest) ? latest : (names.at(-1) ?? ''));
  }
});

effect(() => {
  if (all.value === undefined || demoGraph.value !== undefined) return;
  const names = ['', ...conversations.value.map(({ name }) => name)];
  const now = names.map((name) => {
    const last = messagesIn(name).at(-1)?.id ?? '';
    return [name, isVisible.value && name === conversation.value ? last : (seen.peek()[name] ?? last)] as const;
  });
  seen.value = Object.fromEntries(now);
  localStorage.setItem(SEEN, JSON.stringify(seen.value));
});

effect(() => {
  const news = ['', ...conversations.value.map(({ name }) => name)].flatMap(unreadIn);
  const latest = news.at(-1);
  const start = latest === undefined ? '' : `(${news.length}) ${nameOf(latest.from ?? myId.value)}: `;
  document.title = latest === undefined ? 'hearsay' : start + [...latest.text].slice(0, MAX_TITLE).join('');
});
