/**
 * A group as `hearsay chat` uses it: in the command's own process, or through the control socket of a node that is
 * running already.
 */
import { combineLatest, concatMap, defer, firstValueFrom, map, merge, pairwise, skip, takeUntil, timer } from 'rxjs';
import type { Observable } from 'rxjs';
import type { Attachment } from '../../groups/files/attachment.ts';
import { shownGroupOf } from '../../groups/api/group-internals.ts';
import type { Group, GroupEvent, Message, Person } from '../../groups/group.ts';
import { MAX_RECEIPT_DEVICES } from '../../groups/messages/receipts.ts';
import { peerId } from '../../base/ids.ts';
import type { HearsayNode } from '../hearsay-node.ts';
import { isMeantAsLink } from './socket-path.ts';
import { removeMember } from './removal.ts';
import { changeRole, leaveGroup, rolesOf } from './role-changes.ts';
import type { RoleChange, ShownRoles } from './role-changes.ts';

/** Stored messages that come first (our choice: a screen). */
const LATEST = 20;
/** A file that nobody has asked for reports no progress. One that is here does so within this time (our choice). */
const PROGRESS_MS = 1_000;

export interface ChatGroup {
  readonly name: string;
  /** What friends call the user. */
  readonly me: string;
  /** How we got in: the group was there, we made it, or a friend let us in. */
  readonly entered: 'again' | 'new' | 'invited';
  /** First the latest messages, then the people, then everything new. It fails when the node ends. */
  readonly news$: Observable<ChatUpdate>;
  send(text: string): Promise<unknown>;
  invite(options: ChatInvite): Promise<string>;
  /** See {@link changeGroup}. */
  change(change: ChatChange): Promise<readonly string[]>;
  sendFile(path: string): Promise<unknown>;
  /** Where a file of the group is on this computer, once all of it is there. */
  find(attachment: Attachment): Promise<string>;
  /** Whether {@link find} would answer without waiting for anybody. */
  has(attachment: Attachment): Promise<boolean>;
  /**
   * Emits the names of those who lack a message that the user sent while, or before, they were online. It counts from
   * the subscription on. Only where the node ends with the command, and only in groups that have receipts.
   */
  readonly lacking$?: Observable<readonly string[]>;
}

/** The options of `group.invite`, without defaults: a running node of an earlier release refuses new ones. */
export interface ChatInvite {
  readonly people?: number | undefined;
  readonly befriend?: false | undefined;
  readonly anyMember?: true | undefined;
}

/** Muting and leaving hold for all of the user's devices. `remove` refuses while members are away. */
export type ChatChange =
  | {
      readonly type: 'mute' | 'unmute' | 'remove' | 'remove-now';
      readonly person: string;
      readonly unfriend?: true | undefined;
    }
  | { readonly type: 'leave'; readonly successor?: string | null | undefined }
  | RoleChange;

/** Who is in a group. A running node of an earlier release sends only `people`, without their roles. */
export interface ChatPeople {
  readonly people: readonly Person[];
  /** Absent in a group without roles. */
  readonly roles?: ShownRoles;
}

/** `taken-back` and `changed` are about one of the latest messages. */
export type ChatUpdate =
  | ({ readonly type: 'people' } & ChatPeople)
  | { readonly type: 'event'; readonly event: GroupEvent }
  | ({ readonly type: 'message' | 'changed' | 'taken-back' } & Message);

/**
 * @param place the name of a group, or an invite to one
 * @param as our own name for the group of a friend
 * @throws HearsayError as `node.group` and `node.accept` do
 */
export async function enter(node: HearsayNode, place: string, as?: string): Promise<ChatGroup> {
  const isLink = isMeantAsLink(place);
  const entered = isLink ? 'invited' : node.groups.includes(place) ? 'again' : 'new';
  const group = isLink ? await node.accept(place, as === undefined ? {} : { as }) : await node.group(place);
  return {
    name: group.name,
    me: node.name,
    entered,
    news$: defer(() => updatesOf(group)),
    send: (text) => group.send(text),
    invite: (options) => group.invite(options),
    change: (change) => changeGroup(group, change),
    sendFile: (path) => sendFile(group, path),
    find: (attachment) => group.file(attachment).path(),
    has: (attachment) => isHere(group, attachment),
    lacking$: defer(() => {
      const due = new Map<string, string>();
      return combineLatest([group.history$, group.people$]).pipe(map(() => lackingIn(group, due)));
    }),
  };
}

/** @returns the names of the members who are away, if that prevented a removal. Empty: it is done */
export async function changeGroup(group: Group, change: ChatChange): Promise<readonly string[]> {
  if (change.type === 'leave') await leaveGroup(group, true, change.successor);
  else if (change.type === 'mute' || change.type === 'unmute')
    await group.mute(peerId(change.person), change.type === 'mute', { everywhere: true });
  else if (change.type === 'remove' || change.type === 'remove-now')
    return removeMember(group, peerId(change.person), change.type === 'remove-now', change.unfriend);
  else return changeRole(group, change as RoleChange);
  return [];
}

/** @param due by person: the id of our last new message when they were last online. This call updates it */
function lackingIn(group: Group, due: Map<string, string>): readonly string[] {
  const { history, people } = group;
  const hasReceipts =
    shownGroupOf(group).protocol.hasReceipts && people.flatMap(({ devices }) => devices).length <= MAX_RECEIPT_DEVICES;
  const last = history.findLast(({ from }) => from.me);
  if (!hasReceipts || last === undefined) return [];
  if (last.isNew) for (const { id, online } of people) if (online) due.set(id, last.id);
  const lacks = ({ id, me, online }: Person): boolean => {
    const message = online || !due.has(id) ? last : history.findLast((one) => one.id === due.get(id));
    return !me && (online || due.has(id)) && message?.reached?.includes(id) === false;
  };
  return people.filter(lacks).map(({ name }) => name);
}

export async function isHere(group: Pick<Group, 'file'>, attachment: Attachment): Promise<boolean> {
  const { progress$, size } = group.file(attachment);
  const progress = await firstValueFrom(progress$.pipe(takeUntil(timer(PROGRESS_MS))), { defaultValue: undefined });
  return progress?.loadedBytes === size;
}

/** Whoever cannot see the file reads its name. */
export async function sendFile(group: Pick<Group, 'attach' | 'send'>, path: string): Promise<void> {
  const file = await group.attach(path);
  await group.send({ text: file.name, files: [file] });
}

export function updatesOf(group: Group): Observable<ChatUpdate> {
  const { people$, messages$, history, history$, events$ } = group;
  const listed = people$.pipe(
    map((people): ChatUpdate => {
      const roles = rolesOf(group);
      return { type: 'people', people, ...(roles && { roles }) };
    }),
  );
  const said = messages$.pipe(
    skip(Math.max(0, history.length - LATEST)),
    map((message): ChatUpdate => ({ type: 'message', ...message })),
  );
  const changed = history$.pipe(
    pairwise(),
    concatMap(([before, now]) => changesIn(before.slice(-LATEST), now)),
  );
  return merge(said, listed, changed, events$.pipe(map((event): ChatUpdate => ({ type: 'event', event }))));
}

function changesIn(latest: readonly Message[], history: readonly Message[]): readonly ChatUpdate[] {
  const pairs = latest.map((before) => [before, history.findLast(({ id }) => id === before.id)] as const);
  // A group that moves begins anew.
  if (pairs.length > 1 && pairs.every(([, now]) => now === undefined)) return [];
  return pairs.flatMap(([before, now]): readonly ChatUpdate[] => {
    if (now === undefined) return before.from.me ? [] : [{ type: 'taken-back', ...before }];
    return now.edited === true && now.data !== before.data ? [{ type: 'changed', ...now }] : [];
  });
}
