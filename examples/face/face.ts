/** Friends see each other's picture, as in Urbit's %face. */
import { defineMarks, save, withGossip } from 'hearsay';
import * as z from 'zod';

const face = z.object({ name: z.string().max(64), picture: z.instanceof(Uint8Array) });
export type Face = z.infer<typeof face>;

/** `signed` proves whose face it is. `repeat` lets an old one come back. */
const marks = defineMarks({ face: { schema: face, signed: true, repeat: true } });

/** Use `app.poke('wear', face)` to show yours, and `app.peek('/')` to see all. */
export const faces = withGossip(
  {
    onPoke: ({ data }, { our }) => [save(our, data), marks.invent('face', data as Face)],
    // For each new friend.
    onWatch: (_path, { our, saved }) =>
      saved.has(our) ? marks.answer('face', saved.get(our) as Face, 'own') : undefined,
    onAgent: (wire, sign) => {
      const heard = marks.heard(wire, sign);
      return heard?.mark === 'face' ? save(heard.by, heard.data) : undefined;
    },
    onPeek: (_path, { saved }) => [...saved.values()],
  },
  { marks },
);
