/** What the page knows, as signals. Lines of the node change them. */
import { batch, computed, signal } from '@preact/signals';
import type { ReadonlySignal, Signal } from '@preact/signals';
import { upsertRecent } from '../recent-messages.ts';
import type { Attachment } from '../../../groups/files/attachment.ts';
import type {
  PageSnapshot,
  DemoGraph,
  PageCommand,
  FileView,
  GroupView,
  ActivityEntry,
  HopView,
  PageUpdate,
  MessageView,
  PersonView,
} from '../page-protocol.ts';
import { hopped, isHeld, reset, show, shown } from './graph/playback.ts';

/** `locked`: the page has no key, or a wrong one. `crowded`: the node tells no more pages. */
export const status: Signal<'connecting' | 'live' | 'lost' | 'locked' | 'crowded'> = signal('connecting');
export const all: Signal<PageSnapshot | undefined> = signal(undefined);
export const config: Signal<PageSnapshot['config']> = signal({
  hops: 1,
  hear: 'mutuals',
  tell: 'mutuals',
  pass: false,
});
export const people: Signal<readonly PersonView[]> = signal([]);
/** Whom the user added. Whoever uses an invite is among them before they answer. */
export const added: ReadonlySignal<readonly string[]> = computed(() =>
  people.value.flatMap(({ id, relation }) => (relation === 'friend' || relation === 'asked' ? [id] : [])),
);
export const groups: Signal<readonly GroupView[]> = signal([]);
export const messages: Signal<ReadonlyMap<string, MessageView>> = signal(new Map());
/** How much of each file is here. */
export const progress: Signal<ReadonlyMap<string, FileView>> = signal(new Map());
export const activity: Signal<readonly ActivityEntry[]> = signal([]);
/** The latest round trips of each peer, oldest first, for as long as this page is open. */
export const roundTrips: Signal<ReadonlyMap<string, readonly number[]>> = signal(new Map());
/** The open conversation: a group or, if "", friends and theirs. */
export const conversation: Signal<string> = signal('');
/** What is not sent yet. */
export interface MessageDraft {
  readonly text: string;
  readonly files: readonly File[];
  /** The message of ours that it changes. */
  readonly changes?: string;
}
/** By conversation. */
export const drafts: Signal<Readonly<Record<string, MessageDraft>>> = signal({});
/** Whose computer this page comes from, if it is a friend's. */
export const hostName: Signal<string> = signal('');
/** Somebody whose details are shown. */
export const person: Signal<string> = signal('');
/** For those who do not see the picture. */
export const announcement: Signal<string> = signal('');
/** Why the last command failed, in the node's words. */
export const problem: Signal<string> = signal('');

export const me: Signal<PageSnapshot['me'] | undefined> = signal(undefined);
export const myId: ReadonlySignal<string> = computed(() => me.value?.id ?? '');
/** Only pretend friends tell what is beyond them. */
export const demoGraph: ReadonlySignal<DemoGraph | undefined> = computed(() => all.value?.beyond);
export const message: ReadonlySignal<MessageView | undefined> = computed(() => messages.value.get(shown.value));

const names = computed(() => {
  const members = groups.value.flatMap((group) => group.people);
  // A friend whose name has yet to come is called by the id. The group may know better.
  const known = people.value.filter(({ id, name }) => !id.startsWith(name));
  const friends = known.flatMap(({ devices, name }) => devices.map((id) => ({ id, name })));
  return new Map([...members, ...(demoGraph.value?.people ?? []), ...friends].map(({ id, name }) => [id, name]));
});
const MAX_ACTIVITY = 200;
const MAX_ROUND_TRIPS = 30;
/** A message of ours that is younger was said just now. */
const NOW_MS = 2_000;

/** @param device any of theirs */
export function friendOf(device: string): PersonView | undefined {
  return people.value.find(({ devices }) => devices.includes(device));
}

/** Whether somebody is here: linked to us, or seen in a group through others. */
export function isUp({ devices, link }: PersonView): boolean {
  const seen = groups.value.flatMap(({ people }) => people).filter(({ online }) => online);
  return link !== undefined || seen.some(({ id }) => devices.includes(id));
}

export function nameOf(id: string): string {
  return id === myId.value ? 'you' : (names.value.get(id) ?? id.slice(0, 6));
}

export function applyUpdate(update: PageUpdate): void {
  switch (update.is) {
    case 'all':
      return applySnapshot(update);
    case 'people':
      people.value = update.people;
      return recordRoundTrips(update.people);
    case 'groups':
      return void (groups.value = update.groups);
    case 'message':
      return applyMessage(update.message);
    case 'gone':
      return takenBack(update.message);
    case 'file':
      return void (progress.value = new Map(progress.value).set(update.file.file, update.file));
    case 'hop':
      return hopped(update.hop, conversation.value === '');
    case 'happening': {
      const { peer, text, isTrouble } = update.happening;
      // It is about this node, so its user should see it wherever they are.
      if (isTrouble && peer === undefined) problem.value = text;
      const others = activity.value.filter((one) => one.peer !== peer || one.text !== text);
      return void (activity.value = [...others, update.happening].slice(-MAX_ACTIVITY));
    }
    case 'me':
      return void (me.value = update.me);
    case 'config':
      return void (config.value = update.config);
  }
}

function applySnapshot(update: PageSnapshot): void {
  batch(() => {
    [all.value, me.value, config.value, people.value, groups.value, activity.value] = [
      update,
      update.me,
      update.config,
      update.people,
      update.groups,
      update.happenings,
    ];
    messages.value = new Map(update.messages.map((one) => [one.id, one]));
    progress.value = new Map(update.files.map((one) => [one.file, one]));
    person.value = problem.value = '';
    status.value = 'live';
  });
  reset([...update.hops, ...update.messages.flatMap(hopsOf)], update.beyond !== undefined);
  show([...messages.value.values()].findLast(isInOpenConversation)?.id ?? '');
}

function applyMessage(incoming: MessageView): void {
  const before = messages.value.get(incoming.id);
  const isNew = before === undefined;
  const latest = new Map(messages.value);
  upsertRecent(latest, incoming);
  messages.value = latest;
  // A message of ours is shown already, and stays until the next one, whoever gets it later.
  for (const hop of hopsOf(incoming).slice(before === undefined ? 0 : hopsOf(before).length))
    hopped(hop, isNew && !incoming.mine && isInOpenConversation(incoming));
  if (!isNew) return;
  announcement.value = `${incoming.mine ? 'You' : nameOf(incoming.from ?? '')}: ${incoming.text}`;
  if (!isInOpenConversation(incoming)) return;
  // Our own is shown at once. Others wait for their turn.
  const isOurs = incoming.mine && Date.now() - incoming.at < NOW_MS;
  if (isOurs) person.value = '';
  const isFirst = shown.value === '' && (incoming.mine || incoming.group === undefined);
  if (isOurs || isFirst) show(incoming.id, false, isOurs);
}

/** In a group, a message of ours went to those who say that they have it, and that of somebody else came to us. */
function hopsOf({ id: message, mine, from = '', group, fates }: MessageView): readonly HopView[] {
  if (group === undefined) return [];
  const ways = mine
    ? fates.flatMap(({ peer, state }) => (state === 'has' ? [{ from: myId.value, to: peer }] : []))
    : [{ from, to: myId.value }];
  return ways.map((way) => ({ message, ...way, hops: 0, isCopy: false }));
}

function takenBack(id: string): void {
  messages.value = new Map([...messages.value].filter(([one]) => one !== id));
  if (shown.value === id) show([...messages.value.values()].findLast(isInOpenConversation)?.id ?? '');
}

function isInOpenConversation({ group = '' }: MessageView): boolean {
  return group === conversation.value;
}

function recordRoundTrips(now: readonly PersonView[]): void {
  const next = now.flatMap(({ id, link }) =>
    link?.rttMs === undefined
      ? []
      : [[id, [...(roundTrips.value.get(id) ?? []), link.rttMs].slice(-MAX_ROUND_TRIPS)] as const],
  );
  roundTrips.value = new Map(next);
}

/**
 * Shows somebody's details, and keeps the message that they are about. "": back to the message, and to the next ones.
 */
export function selectPerson(id: string): void {
  [person.value, isHeld.value] = [id, id !== ''];
}

/** What carries out the user's commands: a node in another process, or in this tab. */
export interface PageBackend {
  perform(command: PageCommand): Promise<unknown>;
  attach(group: string, file: File): Promise<Attachment>;
  /** Where the browser finds a file of a group. It loads the file. */
  addressOf(group: string, attachment: Attachment): Promise<string>;
}

const early = (): Promise<never> => Promise.reject(new Error('The page is not connected yet.'));
let backend: PageBackend = { perform: early, attach: early, addressOf: early };

export function setBackend(given: PageBackend): void {
  backend = given;
}

export function attach(group: string, file: File): Promise<Attachment> {
  return backend.attach(group, file);
}

export function addressOf(group: string, attachment: Attachment): Promise<string> {
  return backend.addressOf(group, attachment);
}

/** @throws Error with a message for the user */
export function ask(command: PageCommand): Promise<unknown> {
  return backend.perform(command);
}

/** Asks, and shows the user why it did not work. @returns whether it did */
export async function attempt(command: PageCommand): Promise<boolean> {
  problem.value = '';
  try {
    await ask(command);
    return true;
  } catch (error) {
    problem.value = (error as Error).message;
    return false;
  }
}
