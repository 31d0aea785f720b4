/** The marks of a feed, in two versions. The second has a new kind of post and comment, and a longer life. */
import * as z from 'zod/mini';
import type { PeerId } from '../../../../../src/base/ids.ts';
import type { GossipApp } from '../../../../../src/node/running-app.ts';
import { DAY } from '../world.ts';
import { LABEL } from './trust-log.ts';
import type { Visitor } from './visitor.ts';

/** Whom a user has chosen. `to` has {@link LABEL} or names of people. */
export interface Intent {
  readonly to?: readonly string[] | undefined;
  readonly hops?: number | undefined;
}

/** A `post` has an `audience`. A `note` has only the hop limit that was given to `publish`. */
export const POST_MARKS = ['post', 'note'] as const;
export type PostMark = (typeof POST_MARKS)[number];

export function postSchemas(isUpdated: boolean, signed: boolean) {
  const fields = { text: z.string(), kind: z.enum(isUpdated ? ['plain', 'poll'] : ['plain']) };
  const schema = z.object({
    ...fields,
    id: z.string(),
    to: z.optional(z.array(z.string())),
    hops: z.optional(z.int()),
  });
  const note = { schema, ...(signed && { signed }), key: 'id', ttlMs: (isUpdated ? 100 : 50) * DAY } as const;
  const audience = ({ to, hops }: Intent) => ({
    to: to?.map((who) => (who === LABEL ? { label: who } : { person: who as PeerId })),
    hops,
  });
  return { post: { ...note, audience }, note, comment: z.object(fields) };
}

export const feedOf = ({ app }: Visitor) => app as unknown as GossipApp<ReturnType<typeof postSchemas>>;
export const postsAt = (device: Visitor) => POST_MARKS.flatMap((mark) => feedOf(device).items(mark));
