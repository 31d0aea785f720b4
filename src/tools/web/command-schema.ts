/** The zod schema that validates the web page's commands. */
import * as z from 'zod';
import { attachmentOf, type Attachment } from '../../extensions/groups/files/attachment.ts';
import { peerId } from '../../base/ids.ts';
import { roleChange } from '../../extensions/control/role-change-schema.ts';
import type { PageCommand } from './page-protocol.ts';

/** The longest message text, in characters: a long paragraph. */
export const MAX_TEXT = 2_000;
const MAX_NAME = 40;
/** The longest invite link, in characters: enough for eight of the longest addresses. */
const MAX_LINK = 8_000;
/** The most files that the web page may attach to one message (our choice). */
export const MAX_FILES = 20;

const text = z.string().min(1).max(MAX_TEXT);
const peer = z
  .string()
  .regex(/^[0-9a-f]{64}$/)
  .transform(peerId);
const group = z.string().min(1).max(64).optional();
const inGroup = group.unwrap();
const id = z.string().max(200);
const file = z.custom<Attachment>((given) => attachmentOf(given) !== undefined);
const audience = z.enum(['mutuals', 'targets', 'anybody']);

export const command: z.ZodType<PageCommand, unknown> = z.discriminatedUnion('do', [
  z.strictObject({ do: z.literal('say'), text, group, files: z.array(file).max(MAX_FILES).optional() }),
  z.strictObject({ do: z.literal('edit'), group: inGroup, id, text }),
  z.strictObject({ do: z.literal('take-back'), group: inGroup, id }),
  z.strictObject({
    do: z.literal('invite'),
    group: z.string().max(64).optional(),
    people: z.number().optional(),
    befriend: z.boolean().optional(),
    anyMember: z.boolean().optional(),
  }),
  z.strictObject({ do: z.literal('accept'), link: z.string().max(MAX_LINK) }),
  z.strictObject({ do: z.enum(['meet', 'part']), peer }),
  z.strictObject({
    do: z.literal('remove'),
    group: inGroup,
    peer,
    now: z.boolean().optional(),
    unfriend: z.boolean().optional(),
  }),
  z.strictObject({ do: z.literal('may-remove'), group: inGroup, peer }),
  z.strictObject({ do: z.literal('mute'), group: inGroup, peer, on: z.boolean() }),
  z.strictObject({ do: z.literal('leave'), group: inGroup, successor: peer.nullish(), force: z.boolean().optional() }),
  z.strictObject({ do: z.literal('roles'), group: inGroup, change: roleChange }),
  z.strictObject({ do: z.literal('revoke'), id }),
  z.strictObject({ do: z.literal('rename'), name: z.string().trim().min(1).max(MAX_NAME) }),
  z.strictObject({ do: z.literal('backup'), force: z.boolean().optional() }),
  z.strictObject({ do: z.enum(['link', 'confirm-restore']) }),
  z.strictObject({ do: z.literal('confirm'), code: z.string().max(MAX_NAME), isOurs: z.boolean() }),
  z.strictObject({ do: z.literal('lose'), device: peer }),
  z.strictObject({ do: z.literal('name'), peer, name: z.string().trim().min(1).max(MAX_NAME) }),
  z.strictObject({
    do: z.literal('config'),
    change: z.strictObject({ hops: z.int().min(0).max(15), hear: audience, tell: audience }).partial(),
  }),
  z.strictObject({ do: z.literal('explain'), id }),
  z.strictObject({ do: z.literal('practise'), on: z.boolean() }),
]);
