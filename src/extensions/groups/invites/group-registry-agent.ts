/**
 * The agent `groups`, which every node runs. It saves the list of this node's groups, and serves newcomers with an
 * invite (docs/protocol/joining.md). A newcomer subscribes to `/group/<token>` to learn which group the invite is for,
 * and then to `/welcome/<token>/<name>` to get the credentials. `any-member/admission.ts` serves any-member links.
 */
import {
  fact,
  forget,
  leave,
  poke,
  refuse,
  save,
  watch,
  type Agent,
  type Bowl,
  type Effect,
} from '../../../base/agent.ts';
import { HearsayError } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import { isPersonName } from '../../../marks/name-validation.ts';
import { refusalOf, type SavedInvite } from '../../../pals/invite-table.ts';
import {
  credentialsOf,
  idOfGroup,
  isSpoken,
  NEWEST_PROTOCOL,
  type GroupCredentials,
} from '../keys/group-credentials.ts';
import { legacyInvites, forgetLegacyInvites } from './legacy-invites.ts';
import type { Retention } from '../messages/retention.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** The name of the agent, run by every node, that saves the list of the node's groups and answers invited newcomers. */
export const GROUPS = 'groups';
/** The local path on which the agent emits each {@link RegistryAnswer}. */
export const ANSWERS_PATH = '/answers';
const GROUP_PATH = '/group';
const WELCOME_PATH = '/welcome';
export const LINK_PATH = '/link';
/** The mark of the poke that precedes a question at {@link LINK_PATH}. */
const LINK_REQUEST_MARK = 'link';
const ATTEMPTS = 'attempts';
const ASK_WIRE = '/ask';

/** The subscription path at which an inviter says which group an invite is for. Asking does not use the invite up. */
export function groupPath(token: string): string {
  return `${GROUP_PATH}/${token}`;
}

/**
 * The path at which an inviter admits this device, if it speaks the group's protocol version.
 * @param name the user's name
 */
export function welcomePath(token: string, name: string): string {
  return `${WELCOME_PATH}/${token}/${encodeURIComponent(name)}/${NEWEST_PROTOCOL}`;
}

/** A peer, and where it could be dialled. */
export interface PeerContact {
  readonly id: PeerId;
  readonly addresses: readonly string[];
}

/** The saved record of a group. Its storage key contains the group's local name. */
export interface SavedGroup extends GroupCredentials {
  /** The user's id in the group, which is the id of the user's first device there. Absent if that is this device. */
  readonly person?: PeerId;
  /** The invite that admitted this device, as the hash of its token. */
  readonly invite?: string;
  /** The member who admitted this device. 0.12 left it out if the two became friends. */
  readonly guestOf?: PeerContact;
  /** The maker of the any-member invite link, if another member admitted this device on the maker's behalf. */
  readonly invitedBy?: PeerContact;
  /** The succession that the admitting member followed, if the any-member link named an earlier or a rival owner. */
  readonly reign?: string;
  /** The group that this one replaces: its previous topic, or a merged private group. Deleted once nobody needs it. */
  readonly before?: Predecessor;
  /** `true` if the user left the group on another device, and `false` once they have opened it here since. */
  readonly isHidden?: boolean | undefined;
  /** True if the group is hidden because the user removed themselves, and no other device had it. */
  readonly isOnlyCopy?: boolean | undefined;
  /** The id of a group in which the user wrote alone, and whose content the user chose to copy into this one. */
  readonly replaces?: string;
  /** True if this device has accepted another link to the group, and has not seen the new grant arrive. */
  readonly isAwaited?: boolean | undefined;
  /** Set if this device has been in the group before, and left. Copied here when it joins again. */
  readonly past?: PastMembership;
  /** True if the node has started from a copied or repaired data directory since the group was last opened. */
  readonly isRestored?: boolean;
  /** The group may have unconfirmed data, so the node starts the group by itself. */
  readonly hasUnsent?: boolean;
  /** The option `retention` that the app last gave. */
  readonly retention?: Retention;
  /** The option `files` that the app last gave. */
  readonly files?: { readonly load?: number; readonly quota?: number };
}

/** The files that a leaver was still offering when its user began to join the group again. */
export interface ReturningFiles {
  /** Names their folder. */
  readonly topic: string;
  readonly files: readonly string[];
  /** When they are deleted, if the device has not joined by then. */
  readonly untilMs: number;
}

export interface Predecessor extends GroupCredentials {
  /** True if the successor has all the content. Usually the successor's own values say so. */
  readonly isCopied?: boolean;
  readonly before?: Predecessor;
}

/** The credentials of a group, with those of the topics in which it ran under earlier protocol versions. */
export function withPreviousVersions(group: SavedGroup | Predecessor): Predecessor {
  const { before } = group;
  const isSame = before !== undefined && idOfGroup(before) === idOfGroup(group);
  return { ...credentialsOf(group), ...(isSame && { before: withPreviousVersions(before) }) };
}

/** A group that this device has left, and whose members have yet to receive its goodbye. */
export interface SavedPendingLeave {
  readonly group: SavedGroup;
  /** Orders the pending leaves. */
  readonly sinceMs: number;
  /** Names the folder of its files, if the group has moved from protocol v1 since the leave. */
  readonly filesTopic?: string;
  /** When its messages and files are deleted. Absent until a handshake has confirmed the clock. */
  readonly untilMs?: number;
  /** True if there are {@link MAX_PENDING_LEAVES} newer pending leaves, so this group's data are to be deleted. */
  readonly isGivenUp: boolean;
}

/** New values for some fields of a saved group. `undefined` deletes a field. */
export type GroupChange = { readonly [Field in keyof SavedGroup]?: SavedGroup[Field] | undefined };

/** Identifies the group that an invite is for. */
export interface InvitedTo {
  /** The inviter's local name for the group. */
  readonly name: string;
  /** The group id: see {@link idOfGroup}. */
  readonly id: string;
}

/** The answer that admits a newcomer: the credentials, a suggested name for the group, and the newcomer's person. */
export interface GroupWelcome extends GroupCredentials {
  readonly name: string;
  readonly person: PeerId;
}

/** The latest attempt at each any-member link, by token hash. A retry after a crash or rename signs the same bytes. */
export type Attempts = Readonly<
  Record<string, { readonly key: PeerId; readonly name: string; readonly after?: number; readonly atMs: number }>
>;

/** A peer's answer to an `ask` command: its fact in `said`, or the reason in `refused`. */
export interface RegistryAnswer {
  readonly peer: PeerId;
  readonly path: string;
  readonly refused?: string;
  readonly said?: unknown;
}

export type RegistryCommand =
  /** Subscribes to a path of a peer's registry until the first answer. `shown` is sent ahead, in a poke. */
  | { readonly type: 'ask'; readonly peer: PeerId; readonly path: string; readonly shown?: object | undefined }
  /** Leaves the subscription of an `ask` that got no answer. */
  | { readonly type: 'cancel'; readonly peer: PeerId; readonly path: string }
  | { readonly type: 'attempts'; readonly attempts: Attempts }
  | { readonly type: 'group'; readonly name: string; readonly group: SavedGroup | undefined }
  | { readonly type: 'change'; readonly name: string; readonly change: GroupChange }
  /** Frees the name of a group that was left, and saves the group as a pending leave. */
  | { readonly type: 'farewell'; readonly name: string }
  /** Saves the files that wait for this device to join again, or forgets them. */
  | { readonly type: 'returning'; readonly id: string; readonly returning?: ReturningFiles }
  /** Saves what this device needs if it returns to the group that it has just left. */
  | { readonly type: 'past'; readonly name: string; readonly past: PastMembership }
  | { readonly type: 'farewell-until'; readonly id: string; readonly untilMs: number }
  | { readonly type: 'farewell-over'; readonly id: string }
  /** Records the id of the data directory in which the node runs. A copy of the directory has another id. */
  | { readonly type: 'folder'; readonly id: string }
  /** Deletes the legacy invites, which the node's table of invites now has. */
  | { readonly type: 'moved' };

export interface GroupRegistryPort {
  /** Finds this node's invite by its token, in hex. */
  invite(token: string): SavedInvite | undefined;
  /**
   * Admits the device, or rejects with the reason.
   * @param siblings the path segment that names the user's other devices, so that a removed user cannot return with a
   * new one
   */
  admit(group: string, token: string, device: PeerId, name: string, siblings?: string): Promise<GroupWelcome>;
  /** Loads the member's side of links that any member can honour. */
  admission(): Promise<{
    receive(from: PeerId, shown: unknown): Promise<void>;
    answer(from: PeerId, path: string): Promise<Effect>;
  }>;
}

/** The prefix of the storage keys of saved groups. store/saved-membership.ts repeats the keys that decide trust. */
export const GROUP = 'group/';
/** The prefix of the keys of pending leaves. */
export const PENDING_LEAVE = 'farewell/';
/** The most groups that run on after they were left (our choice: more than somebody leaves while offline). */
export const MAX_PENDING_LEAVES = 32;
/** The key prefix of past memberships, and how many stay (our choice: the newest, of some hundred bytes each). */
const PAST = 'past/';
const MAX_PASTS = 256;
const RETURNING = 'returning/';
/** The storage key under which the agent saves the id of the node's data directory, to detect a start from a copy. */
export const FOLDER = 'folder';

/** The saved groups, by local name. */
function groupsIn(saved: ReadonlyMap<string, unknown>): ReadonlyMap<string, SavedGroup> {
  return new Map(
    [...saved.keys()]
      .filter((key) => key.startsWith(GROUP))
      .map((key) => [key.slice(GROUP.length), saved.get(key) as SavedGroup]),
  );
}

/** The saved groups that this device has left, and whose members have yet to receive its goodbye, newest first. */
function pendingLeavesIn(saved: ReadonlyMap<string, unknown>): readonly SavedPendingLeave[] {
  return [...saved.keys()]
    .filter((key) => key.startsWith(PENDING_LEAVE))
    .map((key) => saved.get(key) as SavedPendingLeave)
    .sort((a, b) => b.sinceMs - a.sinceMs)
    .map((pending, i) => ({ ...pending, isGivenUp: i >= MAX_PENDING_LEAVES }));
}

export function groupRegistryAgent(port: GroupRegistryPort): Agent {
  return {
    open: { pokes: [LINK_REQUEST_MARK], paths: [GROUP_PATH, WELCOME_PATH, LINK_PATH] },
    onPoke: ({ data }, bowl) => {
      const { src, our } = bowl;
      if (src === our) return runCommand(data as RegistryCommand, bowl);
      return port
        .admission()
        .then((admission) => admission.receive(src, data))
        .catch(refusalFor);
    },
    onPeek: (path, { saved }) => {
      if (path === '/attempts') return saved.get(ATTEMPTS) ?? {};
      if (path === '/returning') return returningFilesIn(saved);
      if (path === '/farewells') return pendingLeavesIn(saved);
      return path === '/groups' ? groupsIn(saved) : legacyInvites(saved, (name) => saved.has(GROUP + name));
    },
    onAgent: (wire, sign, { src }) => {
      const refused = 'refused' in sign ? sign.refused : undefined;
      if (!wire.startsWith(ASK_WIRE) || (sign.type !== 'fact' && refused === undefined)) return undefined;
      const answer: RegistryAnswer = {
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
      const [, asked, token = '', encoded = '', rules = 1, siblings] = path.split('/');
      const name = decodeName(encoded) ?? src.slice(0, 8);
      const invite = port.invite(token);
      const refusal = refusalOf(invite, src, now);
      if (refusal !== undefined) return refuse(refusal);
      const to = invite?.group;
      if (invite === undefined || to === undefined) return refuse('bad-invite');
      const group = to === null ? undefined : groupsIn(saved).get(to);
      if (to === null || group === undefined) return refuse('not-a-member');
      if (`/${asked}` === GROUP_PATH) return fact([], 'group', { name: to, id: idOfGroup(group) } satisfies InvitedTo);
      // A link from before an upgrade can bring a node that does not speak the group's version.
      if (!isSpoken(group, Number(rules))) return refuse('update-hearsay');
      return port.admit(to, token, src, name, siblings).then((welcome) => fact([], 'welcome', welcome), refusalFor);
    },
  };
}

/** Turns an error into a refusal. That of a closed or overloaded group has no reason, and becomes `failed`. */
function refusalFor(error: unknown): Effect {
  return refuse(error instanceof HearsayError && typeof error.value === 'string' ? error.value : 'failed');
}

function runCommand(command: RegistryCommand, { saved, now }: Bowl): readonly Effect[] {
  if (command.type === 'ask') {
    const { peer, path, shown } = command;
    const asking = watch(ASK_WIRE + path, peer, GROUPS, path);
    return shown === undefined ? [asking] : [poke(LINK_PATH, peer, GROUPS, LINK_REQUEST_MARK, shown), asking];
  }
  if (command.type === 'cancel') return [leave(ASK_WIRE + command.path, command.peer, GROUPS)];
  if (command.type === 'attempts') return [save(ATTEMPTS, command.attempts)];
  if (command.type === 'group') {
    if (command.group === undefined) return [forget(GROUP + command.name)];
    const past = saved.get(PAST + idOfGroup(command.group)) as PastMembership | undefined;
    return [save(GROUP + command.name, { ...command.group, ...(past !== undefined && { past }) })];
  }
  if (command.type === 'returning')
    return [command.returning ? save(RETURNING + command.id, command.returning) : forget(RETURNING + command.id)];
  if (command.type === 'past') return remember(command.name, { ...command.past, atMs: now }, saved);
  if (command.type === 'change') {
    const group = saved.get(GROUP + command.name) as SavedGroup | undefined;
    return group === undefined ? [] : [save(GROUP + command.name, { ...group, ...command.change })];
  }
  if (command.type === 'farewell') return beginLeave(command.name, now, saved);
  if (command.type === 'farewell-until') {
    const pending = saved.get(PENDING_LEAVE + command.id) as SavedPendingLeave | undefined;
    return pending === undefined ? [] : [save(PENDING_LEAVE + command.id, { ...pending, untilMs: command.untilMs })];
  }
  if (command.type === 'farewell-over') return [forget(PENDING_LEAVE + command.id)];
  return command.type === 'folder' ? moveTo(command.id, saved) : forgetLegacyInvites(saved);
}

function beginLeave(name: string, now: number, saved: Bowl['saved']): readonly Effect[] {
  const group = saved.get(GROUP + name) as SavedGroup | undefined;
  if (group === undefined) return [];
  // A clock that is behind must not make this one the oldest, which is given up first.
  const sinceMs = Math.max(now, (pendingLeavesIn(saved)[0]?.sinceMs ?? 0) + 1);
  return [
    forget(GROUP + name),
    save(PENDING_LEAVE + idOfGroup(group), { group: withPreviousVersions(group), sinceMs }),
  ];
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

/** Saves the data directory's id. If it changed, marks all groups as restored: a copy may lack sent messages. */
function moveTo(folder: string, saved: ReadonlyMap<string, unknown>): readonly Effect[] {
  const before = saved.get(FOLDER);
  if (before === folder) return [];
  const groups = before === undefined ? [] : [...groupsIn(saved)];
  return [save(FOLDER, folder), ...groups.map(([name, group]) => save(GROUP + name, { ...group, isRestored: true }))];
}

/** Decodes a name from a URL-encoded path segment. `undefined` if it is malformed or invalid. */
export function decodeName(encoded: string): string | undefined {
  try {
    const name = decodeURIComponent(encoded);
    return isPersonName(name) ? name : undefined;
  } catch {
    return undefined;
  }
}

function returningFilesIn(saved: ReadonlyMap<string, unknown>): ReadonlyMap<string, unknown> {
  const keys = [...saved.keys()].filter((key) => key.startsWith(RETURNING));
  return new Map(keys.map((key) => [key.slice(RETURNING.length), saved.get(key)]));
}
