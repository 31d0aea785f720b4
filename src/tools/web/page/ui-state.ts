/** The page's state as Preact signals, the reducer that applies the node's updates, and the calls to the backend. */
import { batch, computed, signal, type ReadonlySignal, type Signal } from '@preact/signals';
import { upsertRecent } from '../recent-messages.ts';
import type { Attachment } from '../../../extensions/groups/files/attachment.ts';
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
import { hopped, isHeld, reset, show, shown } from './graph/propagation-playback.ts';

/** The connection's state. `locked`: the access key is missing or wrong. `crowded`: the node serves too many pages. */
export const status: Signal<'connecting' | 'live' | 'lost' | 'locked' | 'crowded'> = signal('connecting');
export const all: Signal<PageSnapshot | undefined> = signal(undefined);
export const config: Signal<PageSnapshot['config']> = signal({
  hops: 1,
  hear: 'mutuals',
  tell: 'mutuals',
  pass: false,
});
export const people: Signal<readonly PersonView[]> = signal([]);
/** The peers that the user has added. A peer that redeems an invite appears here before the friendship is mutual. */
export const added: ReadonlySignal<readonly string[]> = computed(() =>
  people.value.flatMap(({ id, relation }) => (relation === 'friend' || relation === 'asked' ? [id] : [])),
);
export const groups: Signal<readonly GroupView[]> = signal([]);
export const messages: Signal<ReadonlyMap<string, MessageView>> = signal(new Map());
/** The download progress of each attachment. */
export const progress: Signal<ReadonlyMap<string, FileView>> = signal(new Map());
export const activity: Signal<readonly ActivityEntry[]> = signal([]);
/** Each peer's latest round-trip times in ms, oldest first, since this page opened. */
export const roundTrips: Signal<ReadonlyMap<string, readonly number[]>> = signal(new Map());
/** The open conversation: a group's name, or "" for gossip among friends. */
export const conversation: Signal<string> = signal('');
/** The unsent content of the composer. */
export interface MessageDraft {
  readonly text: string;
  readonly files: readonly File[];
  /** The id of the message that the draft edits. */
  readonly changes?: string;
}
/** The draft of each conversation. */
export const drafts: Signal<Readonly<Record<string, MessageDraft>>> = signal({});
/** If the page runs its own node in the tab: the name of the inviter whose computer serves the page. */
export const hostName: Signal<string> = signal('');
/** The id of the person in the details panel; "" for none. */
export const person: Signal<string> = signal('');
/** The text of the live region for screen readers. */
export const announcement: Signal<string> = signal('');
/** The latest error to show, such as the node's message for a failed command. */
export const problem: Signal<string> = signal('');

export const me: Signal<PageSnapshot['me'] | undefined> = signal(undefined);
export const myId: ReadonlySignal<string> = computed(() => me.value?.id ?? '');
/** The friend graph beyond the user's friends. It is defined only during the demo. */
export const demoGraph: ReadonlySignal<DemoGraph | undefined> = computed(() => all.value?.beyond);
export const message: ReadonlySignal<MessageView | undefined> = computed(() => messages.value.get(shown.value));

const names = computed(() => {
  const members = groups.value.flatMap((group) => group.people);
  // A friend who has announced no name is shown by id prefix. Skip those, so that a name from a group wins.
  const known = people.value.filter(({ id, name }) => !id.startsWith(name));
  const friends = known.flatMap(({ devices, name }) => devices.map((id) => ({ id, name })));
  return new Map([...members, ...(demoGraph.value?.people ?? []), ...friends].map(({ id, name }) => [id, name]));
});
const MAX_ACTIVITY = 200;
const MAX_ROUND_TRIPS = 30;
/** A message of the user that is younger than this counts as just sent. */
const NOW_MS = 2_000;

/** Finds the person who owns a device. */
export function friendOf(device: string): PersonView | undefined {
  return people.value.find(({ devices }) => devices.includes(device));
}

/** Whether a person is online: linked to this node, or present in a shared group. */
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
      // An error without a peer concerns this node, so show it in every conversation.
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
  // The user's own message is shown already, so a late receipt must not bring it back to the graph.
  for (const hop of hopsOf(incoming).slice(before === undefined ? 0 : hopsOf(before).length))
    hopped(hop, isNew && !incoming.mine && isInOpenConversation(incoming));
  if (!isNew) return;
  announcement.value = `${incoming.mine ? 'You' : nameOf(incoming.from ?? '')}: ${incoming.text}`;
  if (!isInOpenConversation(incoming)) return;
  // The user's own message is shown at once. Others wait for the playback.
  const isOurs = incoming.mine && Date.now() - incoming.at < NOW_MS;
  if (isOurs) person.value = '';
  const isFirst = shown.value === '' && (incoming.mine || incoming.group === undefined);
  if (isOurs || isFirst) show(incoming.id, false, isOurs);
}

/** Makes up a group message's hops: from the user to each member with a receipt, or from its author to the user. */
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

/** Opens a person's details, and pins the shown message. "" closes them, and follows new messages again. */
export function selectPerson(id: string): void {
  [person.value, isHeld.value] = [id, id !== ''];
}

/** Performs the user's commands, on a node in another process or in this tab. */
export interface PageBackend {
  perform(command: PageCommand): Promise<unknown>;
  attach(group: string, file: File): Promise<Attachment>;
  /** Returns a URL from which the browser can load an attachment. */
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

/** Sends a command to the node. @throws Error with a message for the user */
export function ask(command: PageCommand): Promise<unknown> {
  return backend.perform(command);
}

/** Sends a command, and shows its error if it fails. @returns whether it succeeded */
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
