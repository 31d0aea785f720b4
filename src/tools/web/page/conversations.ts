/** The page's conversations: their titles, the open one, and the unread messages of the others. */
import { computed, effect, signal, type ReadonlySignal, type Signal } from '@preact/signals';
import type { GroupView, MessageView } from '../page-protocol.ts';
import { autoGroupCreatedMs } from '../default-gossip-app.ts';
import { show } from './graph/propagation-playback.ts';
import {
  all,
  demoGraph,
  drafts,
  groups,
  messages,
  myId,
  nameOf,
  person,
  conversation,
  announcement,
} from './ui-state.ts';
import { list } from './text-formatting.ts';

const SEEN = 'seen';
/** The most characters of a message in the browser tab's title. */
const MAX_TITLE = 60;

/** The groups that the page lists: all but auto-named ones without another member. The demo has none. */
export const conversations: ReadonlySignal<readonly GroupView[]> = computed(() =>
  demoGraph.value === undefined
    ? groups.value.filter(({ name, people }) => people.length > 1 || autoGroupCreatedMs(name) === undefined)
    : [],
);

/** Each conversation's messages, oldest first. */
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

/** Returns a conversation's title. An auto-named group is called by its members' names. */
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

/** The id of the last message that was visible in each conversation. It persists in `localStorage`. */
const seen: Signal<Readonly<Record<string, string>>> = signal(
  JSON.parse(localStorage.getItem(SEEN) ?? '{}') as Readonly<Record<string, string>>,
);
const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => (isVisible.value = !document.hidden));

/** Lists other people's messages that this browser has not shown yet. */
export function unreadIn(name: string): readonly MessageView[] {
  const all = messagesIn(name);
  const last = seen.value[name];
  // On the first visit, existing messages count as read.
  return last === undefined
    ? []
    : all.slice(all.findLastIndex(({ id }) => id === last) + 1).filter(({ mine }) => !mine);
}

/** The conversations at the last run of the effect below; `undefined` before the first snapshot. */
let known: ReadonlySet<string> | undefined;

/** Opens a conversation that has just appeared, or the latest one if none is open yet or the open one has gone. */
effect(() => {
  if (all.value === undefined) return;
  const names = conversations.value.map(({ name }) => name);
  const came = known && names.find((name) => !known!.has(name));
  const isFirst = known === undefined;
  known = new Set(names);
  const current = conversation.peek();
  if (came !== undefined) {
    announcement.value = `${list(othersIn(came))} ${othersIn(came).length === 1 ? 'is' : 'are'} here`;
    // Do not switch conversations while the user is typing, or the text would go to other people.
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
