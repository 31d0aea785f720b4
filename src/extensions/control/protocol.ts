/**
 * The protocol of a running node's control socket: one request and one reply, each a line of JSON. `listen` and `link`
 * get more replies, until the client leaves. There are no permissions beyond those of the file: every process that can
 * open the socket may send any request.
 */
import * as z from 'zod';
import { HearsayError, type ErrorCode } from '../../base/errors.ts';
import { attachmentOf, type Attachment } from '../groups/files/attachment.ts';
import type { LinkAnswer } from './device-link-prompts.ts';
import { roleChange } from './role-change-schema.ts';
import type { ChatChange } from './cli-chat-backend.ts';

/** The schema of a short string, such as a peer id, a topic or a label. The handler validates the content. */
const text = z.string().max(512);

/** All requests. Each comment names the result, unless it is `null`. `request-handler.ts` declares the larger types. */
export type ControlRequest =
  /**
   * `status` returns the node's status (`NodeStatus`), and `peers` one `PeerRow` for each peer. `nearby` starts a
   * ten-minute search of the local network, and returns the people there who look for friends, as `{ id, name }`.
   * `page` returns the address of the node's web page. `backup` returns a backup with its data in base64.
   */
  | { readonly do: 'status' | 'peers' | 'nearby' | 'page' }
  | { readonly do: 'backup'; readonly force?: true | undefined }
  /** At a relay with a store: lists the devices that use most of it, and deletes the stores that one began. */
  | { readonly do: 'owners' }
  | { readonly do: 'forget'; readonly device: string }
  | { readonly do: 'rename'; readonly name: string }
  /**
   * Adds a device to the user's own. Without `answer`, it streams an invite link and then each device that uses it,
   * until the client leaves. With `answer`, it admits or rejects one such device, and returns `null`.
   */
  | { readonly do: 'link'; readonly answer?: LinkAnswer | undefined }
  /**
   * Starts pairing with somebody in the local network, so that the two users can become pals. `person` is the `id` of
   * an entry in the list that the `nearby` request returns. Once that person has chosen to pair with this node, too,
   * the response is `{ peer, code }`: their peer id, and a confirmation code that both users compare.
   */
  | { readonly do: 'greet'; readonly person: string }
  /**
   * Befriends a peer in the local network, once the user has compared the pairing code that both screens show. Returns
   * once the peer has accepted this node, too.
   */
  | { readonly do: 'accept'; readonly peer: string }
  /** Creates an invite to become pals, and returns its link. */
  | { readonly do: 'invite'; readonly ttlMs: number; readonly people?: number | undefined }
  /** Cancels one invite, or all invites without `link`. */
  | { readonly do: 'uninvite'; readonly link?: string | undefined }
  /** Redeems an invite to become pals, and returns the peer id of the inviter. */
  | { readonly do: 'redeem'; readonly link: string; readonly wait?: true | undefined }
  | { readonly do: 'meet' | 'part'; readonly peer: string; readonly lists: readonly string[] }
  | { readonly do: 'block'; readonly peer: string; readonly forget: boolean }
  | { readonly do: 'unblock'; readonly peer: string }
  | { readonly do: 'confirm' }
  /** Returns the blocked devices, as `PeerRow`s. */
  | { readonly do: 'blocked' }
  /** Returns the `NamedExplanation` of a message, or without `id` of the app's latest. */
  | { readonly do: 'explain'; readonly topic: string | null; readonly id: string | null }
  /** Returns the `PalRow` of each pal, or with `list` only of the pals with that label. */
  | { readonly do: 'pals'; readonly list: string | null }
  /**
   * Opens, creates or joins a group. `place` is its name or an invite to it, and `as` the local name for a group that
   * is joined. Returns the group's `name`, the user's display name (`me`), and in `entered` whether the group existed
   * (`again`), was created (`new`) or was joined (`invited`).
   */
  | { readonly do: 'enter'; readonly place: string; readonly as: string | null; readonly bring?: true | undefined }
  /** Streams a group's latest 20 messages and the list of its members, then each update, as `ChatUpdate`s. */
  | { readonly do: 'listen'; readonly group: string }
  /** Returns an invite to the group. */
  | {
      readonly do: 'let-in';
      readonly group: string;
      readonly people?: number | undefined;
      readonly befriend?: boolean | undefined;
      readonly anyMember?: boolean | undefined;
    }
  /** Sends a message, and returns once it is on disk. */
  | { readonly do: 'say'; readonly group: string; readonly text: string }
  /** Returns the names of the offline members if they prevented the change, and otherwise an empty list. */
  | { readonly do: 'change-group'; readonly group: string; readonly change: ChatChange }
  /**
   * Lists the user's backups (`SavedBackup`). With `revoke`, it instead revokes the backup of that id, and returns the
   * groups in which the revocation has not taken effect (`StillThere`).
   */
  | { readonly do: 'backups'; readonly revoke?: string | undefined }
  /** Lists the user's devices (`Device`). */
  | { readonly do: 'devices' }
  /** Removes a device at once, and returns a `RemovalReport`. */
  | { readonly do: 'lose'; readonly device: string }
  | { readonly do: 'is-backup-stale' }
  /** Sends a local file, given by its absolute path. */
  | { readonly do: 'send-file'; readonly group: string; readonly path: string }
  /** `find-file` returns the local path of an attachment once it is complete. `has-file` says whether it is now. */
  | { readonly do: 'find-file' | 'has-file'; readonly group: string; readonly attachment: Attachment }
  /** `config-get` and `config-set` both return an agent's gossip config, the latter after applying `change`. */
  | ({ readonly do: 'config-get' } & ConfigTarget)
  | ({ readonly do: 'config-set'; readonly change: Readonly<Record<string, unknown>> } & ConfigTarget);

/** Selects the agent whose config a request reads or changes. */
export interface ConfigTarget {
  /** The agent's name; `null` for the only one that is running. */
  readonly topic: string | null;
  /** The peer id of the node whose agent's config is read or changed; `null` for this node. */
  readonly peer: string | null;
}

const people = z.number().optional();
const target = { topic: text.nullable(), peer: text.nullable() };

export const controlRequest: z.ZodType<ControlRequest> = z.discriminatedUnion('do', [
  z.strictObject({ do: z.enum(['status', 'peers', 'nearby', 'page', 'owners']) }),
  z.strictObject({ do: z.literal('backup'), force: z.literal(true).optional() }),
  z.strictObject({ do: z.literal('forget'), device: text }),
  z.strictObject({ do: z.literal('rename'), name: text }),
  z.strictObject({ do: z.literal('link'), answer: z.strictObject({ code: text, isOurs: z.boolean() }).optional() }),
  z.strictObject({ do: z.literal('greet'), person: text }),
  z.strictObject({ do: z.literal('accept'), peer: text }),
  z.strictObject({ do: z.literal('invite'), ttlMs: z.number(), people }),
  z.strictObject({ do: z.literal('uninvite'), link: z.string().optional() }),
  z.strictObject({ do: z.literal('redeem'), link: z.string(), wait: z.optional(z.literal(true)) }),
  z.strictObject({ do: z.enum(['meet', 'part']), peer: text, lists: z.array(text) }),
  z.strictObject({ do: z.literal('block'), peer: text, forget: z.boolean() }),
  z.strictObject({ do: z.literal('unblock'), peer: text }),
  z.strictObject({ do: z.literal('confirm') }),
  z.strictObject({ do: z.literal('blocked') }),
  z.strictObject({ do: z.literal('explain'), topic: text.nullable(), id: text.nullable() }),
  z.strictObject({ do: z.literal('pals'), list: text.nullable() }),
  z.strictObject({ do: z.literal('enter'), place: z.string(), as: text.nullable(), bring: z.literal(true).optional() }),
  z.strictObject({ do: z.literal('listen'), group: text }),
  z.strictObject({
    do: z.literal('let-in'),
    group: text,
    people,
    befriend: z.boolean().optional(),
    anyMember: z.boolean().optional(),
  }),
  z.strictObject({ do: z.literal('say'), group: text, text: z.string() }),
  z.strictObject({
    do: z.literal('change-group'),
    group: text,
    change: z.union([
      z.strictObject({
        type: z.enum(['mute', 'unmute', 'remove', 'remove-now']),
        person: text,
        unfriend: z.literal(true).optional(),
      }),
      z.strictObject({ type: z.literal('leave'), successor: text.nullish(), force: z.boolean().optional() }),
      roleChange,
    ]),
  }),
  z.strictObject({ do: z.literal('devices') }),
  z.strictObject({ do: z.literal('backups'), revoke: text.optional() }),
  z.strictObject({ do: z.literal('lose'), device: text }),
  z.strictObject({ do: z.literal('is-backup-stale') }),
  z.strictObject({ do: z.literal('send-file'), group: text, path: z.string() }),
  z.strictObject({
    do: z.enum(['find-file', 'has-file']),
    group: text,
    attachment: z.custom<Attachment>((given) => attachmentOf(given) !== undefined),
  }),
  z.strictObject({ do: z.literal('config-get'), ...target }),
  z.strictObject({ do: z.literal('config-set'), ...target, change: z.record(text, z.unknown()) }),
]);

export type ControlReply =
  { readonly ok: true; readonly result: unknown } | { readonly ok: false; readonly error: ControlError };

/** A HearsayError as JSON. */
interface ControlError {
  readonly code: ErrorCode;
  readonly field: string;
  readonly message: string;
  readonly value?: unknown;
}

export function toControlError(error: unknown): ControlError {
  if (!(error instanceof HearsayError))
    return {
      code: 'HEARSAY_INVARIANT',
      field: 'command',
      message: `The command failed: ${error instanceof Error ? error.message : String(error)}`,
    };
  const { code, field, message, value } = error;
  return { code, field, message, value };
}
