/**
 * The agent `groups`: which groups we are in, and the door for friends with an invite. Every node runs it.
 * A friend subscribes once to `/group/<token>`, and learns which group it is. Then it subscribes to
 * `/welcome/<token>/<name>`, and gets what it takes to be a member. `links/admission.ts` answers those with a link that
 * any member can honour.
 */
import { fact, forget, leave, poke, refuse, save, watch } from '../../base/agent.ts';
import type { Agent, Bowl, Effect } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { isPersonName } from '../../marks/names.ts';
import { refusalOf } from '../../pals/invite-table.ts';
import type { SavedInvite } from '../../pals/invite-table.ts';
import { credentialsOf, idOfGroup, isSpoken, NEWEST_PROTOCOL } from '../keys/credentials.ts';
import type { GroupCredentials } from '../keys/credentials.ts';
import { legacyInvites, forgetLegacyInvites } from './legacy-invites.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** The name under which every node runs it. */
export const GROUPS = 'groups';
/** Where we get each {@link DirectoryAnswer}. */
export const ANSWERS_PATH = '/answers';
const GROUP_PATH = '/group';
const WELCOME_PATH = '/welcome';
export const LINK_PATH = '/link';
/** The mark of the poke that precedes a question at {@link LINK_PATH}. */
const LINK_REQUEST_MARK = 'link';
const ATTEMPTS = 'attempts';
const ASK_WIRE = '/ask';

/** Where a friend says which group an invite is for. That uses nothing up. */
export function groupPath(token: string): string {
  return `${GROUP_PATH}/${token}`;
}

/** Where a friend lets us in, if we know the rules of the group. @param name of our user */
export function welcomePath(token: string, name: string): string {
  return `${WELCOME_PATH}/${token}/${encodeURIComponent(name)}/${NEWEST_PROTOCOL}`;
}

/** A peer, and where it could be dialled. */
export interface PeerContact {
  readonly id: PeerId;
  readonly addresses: readonly string[];
}

/** A group as we saved it, by the name that we gave it. */
export interface SavedGroup extends GroupCredentials {
  /** The person whom this device belongs to, if that is not itself. */
  readonly person?: PeerId;
  /** The invite that let us in, by the hash of its token. */
  readonly invite?: string;
  /** The member who let us in without becoming our friend. */
  readonly guestOf?: PeerContact;
  /** The maker of the link, if another member honoured it. */
  readonly invitedBy?: PeerContact;
  /**
   * The group that this one takes the place of: itself under the previous protocol version, or one that we wrote in
   * alone. It goes once nobody needs it.
   */
  readonly before?: Predecessor;
  /** Our user left it on another device, and has not opened it here since. `false`: has opened it. */
  readonly isHidden?: boolean | undefined;
  /** The id of a private group that our user chose to bring along into this one. */
  readonly replaces?: string;
  /** This device has accepted another link to it, and did not see the grant arrive. */
  readonly isAwaited?: boolean | undefined;
  /** This device has been in the group before, and left. The directory fills it in. */
  readonly past?: PastMembership;
  /** The node runs on a copy of its directory since we last opened the group. */
  readonly isRestored?: boolean;
}

export interface Predecessor extends GroupCredentials {
  /** Earlier releases noted here that the successor has everything. */
  readonly isCopied?: boolean;
  readonly before?: Predecessor;
}

/** The credentials of a group, with those of the topics in which it ran under earlier protocol versions. */
export function withPreviousVersions(group: SavedGroup | Predecessor): Predecessor {
  const { before } = group;
  const isSame = before !== undefined && idOfGroup(before) === idOfGroup(group);
  return { ...credentialsOf(group), ...(isSame && { before: withPreviousVersions(before) }) };
}

/** A group that this device has left, and whose members have yet to hear of that. */
export interface SavedPendingLeave {
  readonly group: SavedGroup;
  readonly sinceMs: number;
  /** There are {@link MAX_PENDING_LEAVES} newer ones, so its data are to be deleted. */
  readonly isGivenUp: boolean;
}

/** Fields of a saved group that have another value now. `undefined` deletes one. */
export type GroupChange = { readonly [Field in keyof SavedGroup]?: SavedGroup[Field] | undefined };

/** Which group an invite is for. */
export interface InvitedTo {
  /** The inviter's name for it. */
  readonly name: string;
  /** See {@link idOfGroup}. */
  readonly id: string;
}

/** What a newcomer gets. */
export interface GroupWelcome extends GroupCredentials {
  readonly name: string;
  readonly person: PeerId;
}

/** The key and the name with which this device last tried each link, by the hash of its token. */
export type Attempts = Readonly<Record<string, { readonly key: PeerId; readonly name: string; readonly atMs: number }>>;

/** The answer of a friend whom we asked. */
export interface DirectoryAnswer {
  readonly peer: PeerId;
  readonly path: string;
  readonly refused?: string;
  readonly said?: unknown;
}

export type DirectoryCommand =
  /** Subscribes to a path of a friend until the first answer. `shown` goes ahead, in a poke. */
  | { readonly type: 'ask'; readonly peer: PeerId; readonly path: string; readonly shown?: object | undefined }
  | { readonly type: 'attempts'; readonly attempts: Attempts }
  | { readonly type: 'group'; readonly name: string; readonly group: SavedGroup | undefined }
  | { readonly type: 'change'; readonly name: string; readonly change: GroupChange }
  /** Frees the name of a group that was left, and saves it as a farewell. */
  | { readonly type: 'farewell'; readonly name: string }
  /** This device has left the group of that name. */
  | { readonly type: 'past'; readonly name: string; readonly past: PastMembership }
  | { readonly type: 'farewell-over'; readonly id: string }
  /** Where the node runs now. Copies of its directory have other ids. */
  | { readonly type: 'folder'; readonly id: string }
  /** The invites of earlier versions have moved. */
  | { readonly type: 'moved' };

export interface DirectoryPort {
  /** Our invite with that token, in hex. */
  invite(token: string): SavedInvite | undefined;
  /** Lets the device into the group. Rejects with the reason if there is no room. */
  admit(group: string, invite: SavedInvite, device: PeerId, name: string): Promise<GroupWelcome>;
  /** Loads the member's side of links that any member can honour. */
  admission(): Promise<{
    receive(from: PeerId, shown: unknown): Promise<void>;
    answer(from: PeerId, path: string): Promise<Effect>;
  }>;
}

/** Where the keys of groups begin. */
export const GROUP = 'group/';
/** Where the keys of farewells begin. */
export const PENDING_LEAVE = 'farewell/';
/** Groups that run on after they were left (our choice: more than somebody leaves while offline). */
export const MAX_PENDING_LEAVES = 32;
/** Where the keys of {@link PastMembership}s begin, and how many stay (our choice: the newest, of some hundred bytes each). */
const PAST = 'past/';
const MAX_PASTS = 256;
/** Where the agent notes which directory it runs in. */
export const FOLDER = 'folder';

/** By the name that we gave it. */
function groupsIn(saved: ReadonlyMap<string, unknown>): ReadonlyMap<string, SavedGroup> {
  return new Map(
    [...saved.keys()]
      .filter((key) => key.startsWith(GROUP))
      .map((key) => [key.slice(GROUP.length), saved.get(key) as SavedGroup]),
  );
}

/** The newest first. */
function pendingLeavesIn(saved: ReadonlyMap<string, unknown>): readonly SavedPendingLeave[] {
  return [...saved.keys()]
    .filter((key) => key.startsWith(PENDING_LEAVE))
    .map((key) => saved.get(key) as SavedPendingLeave)
    .sort((a, b) => b.sinceMs - a.sinceMs)
    .map((pending, i) => ({ ...pending, isGivenUp: i >= MAX_PENDING_LEAVES }));
}

export function directoryAgent(port: DirectoryPort): Agent {
  return {
    open: { pokes: [LINK_REQUEST_MARK], paths: [GROUP_PATH, WELCOME_PATH, LINK_PATH] },
    onPoke: ({ data }, bowl) => {
      const { src, our } = bowl;
      if (src === our) return runCommand(data as DirectoryCommand, bowl);
      return port
        .admission()
        .then((admission) => admission.receive(src, data))
        .catch(refusalFor);
    },
    onPeek: (path, { saved }) => {
      if (path === '/attempts') return saved.get(ATTEMPTS) ?? {};
      if (path === '/farewells') return pendingLeavesIn(saved);
      return path === '/groups' ? groupsIn(saved) : legacyInvites(saved);
    },
    onAgent: (wire, sign, { src }) => {
      const refused = 'refused' in sign ? sign.refused : undefined;
      if (!wire.startsWith(ASK_WIRE) || (sign.type !== 'fact' && refused === undefined)) return undefined;
      const answer: DirectoryAnswer = {
        peer: src,
        path: wire.slice(ASK_WIRE.length),
        ...(sign.type === 'fact' ? { said: sign.data } : { refused: refused! }),
      };
      return [leave(wire, src, GROUPS), fact([ANSWERS_PATH], 'answer', answer)];
    },
    onWatch: async (path, { saved, src, now }) => {
      if (path === ANSWERS_PATH) return undefined;
      if (path.startsWith(LINK_PATH))
        return port
          .admission()
          .then((admission) => admission.answer(src, path))
          .catch(refusalFor);
      const [, asked, token = '', encoded = '', rules = 1] = path.split('/');
      const name = decodeName(encoded) ?? src.slice(0, 8);
      const invite = port.invite(token);
      const refusal = refusalOf(invite, src, now);
      if (refusal !== undefined) return refuse(refusal);
      const to = invite?.group;
      if (invite === undefined || to === undefined) return refuse('bad-invite');
      const group = to === null ? undefined : groupsIn(saved).get(to);
      if (to === null || group === undefined) return refuse('not-a-member');
      if (`/${asked}` === GROUP_PATH) return fact([], 'group', { name: to, id: idOfGroup(group) } satisfies InvitedTo);
      // It has to be redeemed before.
      if (!invite.by.includes(src)) return refuse('bad-invite');
      // A link that is older than the group can lead an old node here.
      if (!isSpoken(group, Number(rules))) return refuse('update-hearsay');
      return port.admit(to, invite, src, name).then((welcome) => fact([], 'welcome', welcome), refusalFor);
    },
  };
}

/** A group that is closed, or too busy, gives no reason. */
function refusalFor(error: unknown): Effect {
  return refuse(error instanceof HearsayError && typeof error.value === 'string' ? error.value : 'failed');
}

function runCommand(command: DirectoryCommand, { saved, now }: Bowl): readonly Effect[] {
  if (command.type === 'ask') {
    const { peer, path, shown } = command;
    const asking = watch(ASK_WIRE + path, peer, GROUPS, path);
    return shown === undefined ? [asking] : [poke(LINK_PATH, peer, GROUPS, LINK_REQUEST_MARK, shown), asking];
  }
  if (command.type === 'attempts') return [save(ATTEMPTS, command.attempts)];
  if (command.type === 'group') {
    if (command.group === undefined) return [forget(GROUP + command.name)];
    const past = saved.get(PAST + idOfGroup(command.group)) as PastMembership | undefined;
    return [save(GROUP + command.name, { ...command.group, ...(past !== undefined && { past }) })];
  }
  if (command.type === 'past') return remember(command.name, { ...command.past, atMs: now }, saved);
  if (command.type === 'change') {
    const group = saved.get(GROUP + command.name) as SavedGroup | undefined;
    return group === undefined ? [] : [save(GROUP + command.name, { ...group, ...command.change })];
  }
  if (command.type === 'farewell') {
    const group = saved.get(GROUP + command.name) as SavedGroup | undefined;
    if (group === undefined) return [];
    return [
      forget(GROUP + command.name),
      save(PENDING_LEAVE + idOfGroup(group), { group: withPreviousVersions(group), sinceMs: now }),
    ];
  }
  if (command.type === 'farewell-over') return [forget(PENDING_LEAVE + command.id)];
  return command.type === 'folder' ? moveTo(command.id, saved) : forgetLegacyInvites(saved);
}

function remember(
  name: string,
  past: PastMembership & { readonly atMs: number },
  saved: Bowl['saved'],
): readonly Effect[] {
  const group = saved.get(GROUP + name) as SavedGroup | undefined;
  if (group === undefined) return [];
  const key = PAST + idOfGroup(group);
  const timeOf = (one: string): number => (saved.get(one) as typeof past).atMs;
  const others = [...saved.keys()].filter((one) => one.startsWith(PAST) && one !== key);
  const oldest = others.sort((a, b) => timeOf(b) - timeOf(a)).slice(MAX_PASTS - 1);
  return [save(key, past), ...oldest.map((one) => forget(one))];
}

/** After a restore from a backup, members have messages of ours that we lack. */
function moveTo(folder: string, saved: ReadonlyMap<string, unknown>): readonly Effect[] {
  const before = saved.get(FOLDER);
  if (before === folder) return [];
  const groups = before === undefined ? [] : [...groupsIn(saved)];
  return [save(FOLDER, folder), ...groups.map(([name, group]) => save(GROUP + name, { ...group, isRestored: true }))];
}

/** The name of somebody in a path. */
export function decodeName(encoded: string): string | undefined {
  try {
    const name = decodeURIComponent(encoded);
    return isPersonName(name) ? name : undefined;
  } catch {
    return undefined;
  }
}
