/**
 * The agent `groups`, which every node runs. It saves the list of this node's groups, and serves newcomers with an
 * invite (docs/protocol/joining.md). A newcomer subscribes to `/group/<token>` to learn which group the invite is for,
 * and then to `/welcome/<token>/<name>` to get the credentials. `any-member/admission.ts` serves any-member links.
 */
import { fact, forget, leave, poke, refuse, save, watch } from '../../base/agent.ts';
import type { Agent, Bowl, Effect } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import { isPersonName } from '../../marks/name-validation.ts';
import { refusalOf } from '../../pals/invite-table.ts';
import type { SavedInvite } from '../../pals/invite-table.ts';
import { credentialsOf, idOfGroup, isSpoken, NEWEST_PROTOCOL } from '../keys/group-credentials.ts';
import type { GroupCredentials } from '../keys/group-credentials.ts';
import { legacyInvites, forgetLegacyInvites } from './migrate-v1-saved-invites.ts';
import type { Retention } from '../messages/message-store.ts';
import type { PastMembership } from '../membership/membership-log.ts';

/** The name of the agent, run by every node, that saves the list of the node's groups and answers invited newcomers. */
export const GROUPS = 'groups';
/** The local path on which the agent emits each {@link DirectoryAnswer}. */
export const ANSWERS_PATH = '/answers';
const GROUP_PATH = '/group';
const WELCOME_PATH = '/welcome';
export const LINK_PATH = '/link';
/**
 * The mark of the poke in which a newcomer with an any-member link sends a member its request to join. The newcomer
 * then subscribes to {@link LINK_PATH} for the answer.
 */
const LINK_REQUEST_MARK = 'link';
const ATTEMPTS = 'attempts';
const ASK_WIRE = '/ask';

/** The subscription path at which an inviter says which group an invite is for. Asking does not use the invite up. */
export function groupPath(token: string): string {
  return `${GROUP_PATH}/${token}`;
}

/**
 * The path to which this device subscribes at an inviter, to be admitted and get the group's credentials. It ends in
 * the newest group protocol version that this device speaks, so that the inviter can refuse a device that is too old.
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
  /**
   * The id and addresses of the member who admitted this device. Set only if the invite link was of a kind that admits
   * a newcomer to the group without also making the newcomer a friend of that member.
   */
  readonly guestOf?: PeerContact;
  /** The maker of the any-member invite link, if another member admitted this device on the maker's behalf. */
  readonly invitedBy?: PeerContact;
  /**
   * The id of the succession that the member who admitted this device followed. Set only if the any-member invite link
   * named an earlier or a rival owner.
   */
  readonly reign?: string;
  /**
   * The group that this one replaces: the same group under the previous protocol version, or a private group of the
   * same name that had only the user. The field is deleted once nobody needs the replaced group.
   */
  readonly before?: Predecessor;
  /**
   * `true` if the user left the group on another device, so that this device omits it from the list of groups that the
   * app sees. `false` if the app has opened the group on this device since then. Otherwise absent.
   */
  readonly isHidden?: boolean | undefined;
  /** The id of a group in which the user wrote alone, and whose content the user chose to copy into this one. */
  readonly replaces?: string;
  /**
   * True if this device already knew the group when it accepted an invite link to it, as when it rejoins after a
   * removal, and has not yet seen the statement that admits it through that link.
   */
  readonly isAwaited?: boolean | undefined;
  /**
   * Set if this device has been in the group before, and left. It has the signed statements by which the device left,
   * and the sequence number and Lamport timestamp of its last message. These are saved separately on leaving, and
   * copied here when the device joins again.
   */
  readonly past?: PastMembership;
  /** True if the node has started from a copy of its data directory since the group was last opened. */
  readonly isRestored?: boolean;
  /** The group's outbox may hold data, so the node starts the group by itself. */
  readonly hasUnsent?: boolean;
  /** The option `retention` that the app last gave. */
  readonly retention?: Retention;
}

export interface Predecessor extends GroupCredentials {
  /**
   * True if this replaced group's content has already been copied into the group that replaces it, and must not be
   * copied again. Only earlier releases of hearsay wrote this flag. The current one just reads it from their saved
   * data.
   */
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
  readonly sinceMs: number;
  /**
   * True if this device gives up delivering its goodbye and deletes the group's data, because too many groups that it
   * left later are waiting to deliver theirs ({@link MAX_PENDING_LEAVES}).
   */
  readonly isGivenUp: boolean;
}

/** New values for some fields of a saved group. `undefined` deletes a field. */
export type GroupChange = { readonly [Field in keyof SavedGroup]?: SavedGroup[Field] | undefined };

/** Identifies the group that an invite is for. */
export interface InvitedTo {
  /** The inviter's local name for the group. */
  readonly name: string;
  /**
   * The group id: a hash that stays the same across protocol upgrades, and reveals neither the group's secret nor its
   * topic.
   */
  readonly id: string;
}

/**
 * The answer that admits a newcomer: the group's credentials, a suggested name for the group, and the id of the person
 * that the newcomer's device belongs to in the group.
 */
export interface GroupWelcome extends GroupCredentials {
  readonly name: string;
  readonly person: PeerId;
}

/**
 * This device's latest attempt to join a group through each any-member invite link, keyed by the hash of the invite's
 * token. An attempt records which link key the device used, and the values that it put in the `add` statement for its
 * own admission, such as the user's display name. A retry reuses them, so it signs identical statements even if the
 * node has crashed or the user has changed their display name in between.
 */
export type Attempts = Readonly<
  Record<string, { readonly key: PeerId; readonly name: string; readonly after?: number; readonly atMs: number }>
>;

/**
 * The answer of another peer's `groups` agent to a request at `path`: its data in `said`, or the reason for its refusal
 * in `refused`.
 */
export interface DirectoryAnswer {
  readonly peer: PeerId;
  readonly path: string;
  readonly refused?: string;
  readonly said?: unknown;
}

export type DirectoryCommand =
  /**
   * Asks a peer's `groups` agent a question, by subscribing to a path until the first answer. `shown` has any data that
   * the peer needs in order to answer, and is sent first, in a poke.
   */
  | { readonly type: 'ask'; readonly peer: PeerId; readonly path: string; readonly shown?: object | undefined }
  /**
   * Cancels an unanswered request to a peer's `groups` agent. The request was made by subscribing to `path`, so this
   * ends that subscription.
   */
  | { readonly type: 'cancel'; readonly peer: PeerId; readonly path: string }
  | { readonly type: 'attempts'; readonly attempts: Attempts }
  | { readonly type: 'group'; readonly name: string; readonly group: SavedGroup | undefined }
  | { readonly type: 'change'; readonly name: string; readonly change: GroupChange }
  /**
   * Frees the local name of a group that this device has left. The group's record stays saved under another key until a
   * member has received this device's goodbye.
   */
  | { readonly type: 'farewell'; readonly name: string }
  /**
   * After this device has left a group, saves the statements by which it removed itself, and the sequence number and
   * Lamport timestamp of its last message there. They are needed if the device joins that group again.
   */
  | { readonly type: 'past'; readonly name: string; readonly past: PastMembership }
  | { readonly type: 'farewell-over'; readonly id: string }
  /** Records the id of the data directory in which the node runs. A copy of the directory has another id. */
  | { readonly type: 'folder'; readonly id: string }
  /**
   * Deletes the invites that release 8aa7245 kept among this agent's saved values. It is sent once they have been
   * copied to the node-wide store of invites, which newer releases use instead.
   */
  | { readonly type: 'moved' };

export interface DirectoryPort {
  /** Finds this node's invite by its token, in hex. */
  invite(token: string): SavedInvite | undefined;
  /**
   * Admits the device to the group. Rejects with the reason if the device cannot be admitted, as when the group is
   * full.
   * @param siblings the shortened peer ids of the other devices of the joining user, separated by commas, as the device
   *   sent them in its request. They let this node refuse a removed user who returns with a new device
   */
  admit(group: string, token: string, device: PeerId, name: string, siblings?: string): Promise<GroupWelcome>;
  /**
   * Loads, on demand, the handlers by which this device, as a member of a group, answers and admits a newcomer who has
   * an any-member invite link.
   */
  admission(): Promise<{
    receive(from: PeerId, shown: unknown): Promise<void>;
    answer(from: PeerId, path: string): Promise<Effect>;
  }>;
}

/** The prefix of the storage keys of saved groups. */
export const GROUP = 'group/';
/**
 * The prefix of the storage keys of groups that this device has left, but whose members have yet to receive its goodbye
 * (the statement by which it removed itself).
 */
export const PENDING_LEAVE = 'farewell/';
/**
 * The most groups that keep running after they were left, to deliver the goodbye (our choice). A user is unlikely to
 * leave more groups than this while offline.
 */
export const MAX_PENDING_LEAVES = 32;
/**
 * The prefix of the storage keys of what this device remembers about groups that it has left: its goodbyes and its last
 * sequence number. Only the newest `MAX_PASTS` records stay (our choice). Each record takes a few hundred bytes.
 */
const PAST = 'past/';
const MAX_PASTS = 256;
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
      // Refuse a newcomer that does not speak the group's protocol version. That can happen if the invite link was made
      // before the group was upgraded.
      if (!isSpoken(group, Number(rules))) return refuse('update-hearsay');
      return port.admit(to, token, src, name, siblings).then((welcome) => fact([], 'welcome', welcome), refusalFor);
    },
  };
}

/**
 * Turns an error into a refusal for a newcomer. A `HearsayError` may have a short reason, such as `full`, in its field
 * `value`, and the newcomer gets that. Any other error, as from a group that is closed or too busy, gives the reason
 * `failed`.
 */
function refusalFor(error: unknown): Effect {
  return refuse(error instanceof HearsayError && typeof error.value === 'string' ? error.value : 'failed');
}

function runCommand(command: DirectoryCommand, { saved, now }: Bowl): readonly Effect[] {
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

/**
 * Saves the id of the node's data directory. If the id changed, marks all groups as restored: the copy may lack
 * messages that this device has sent.
 */
function moveTo(folder: string, saved: ReadonlyMap<string, unknown>): readonly Effect[] {
  const before = saved.get(FOLDER);
  if (before === folder) return [];
  const groups = before === undefined ? [] : [...groupsIn(saved)];
  return [save(FOLDER, folder), ...groups.map(([name, group]) => save(GROUP + name, { ...group, isRestored: true }))];
}

/**
 * Decodes the name of a person or a device from a URL-encoded segment of a subscription path.
 * @returns `undefined` if the encoding is malformed, or the result is not a valid name
 */
export function decodeName(encoded: string): string | undefined {
  try {
    const name = decodeURIComponent(encoded);
    return isPersonName(name) ? name : undefined;
  } catch {
    return undefined;
  }
}
