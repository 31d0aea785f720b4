/** Short anonymous texts that travel from pal to pal, as in Urbit's %rumors. */
import { defineMarks, refuse, save, type Agent, type Bowl, type Effect } from 'hearsay';
import * as z from 'zod';

/** A text, and when its author sent it, in ms since 1970. */
const rumor = z.object({ when: z.number(), what: z.string().min(1).max(1024) });
export type Rumor = z.infer<typeof rumor>;

export const marks = defineMarks({ rumor });

const MAX_SAVED = 50;
const MAX_FIRST_ANSWERS = 5;

/**
 * Use `app.poke('say', text)` to spread a rumor, `app.received$` to follow those of others, and `app.peek('/latest')`
 * to read both.
 */
export const rumors: Agent = {
  onPoke: ({ data }, bowl) => {
    const said = rumor.safeParse({ when: bowl.now, what: data });
    if (!said.success) return refuse('a rumor must have 1 to 1,024 characters');
    if (latest(bowl)[0]?.what === said.data.what) return refuse('that is already the latest rumor');
    return [keep(said.data, bowl), marks.invent('rumor', said.data)];
  },
  onAgent: (wire, sign, bowl) => {
    const heard = marks.heard(wire, sign);
    return heard?.mark === 'rumor' ? keep(heard.data, bowl) : undefined;
  },
  // Oldest first, because the new subscriber puts each rumor on top.
  onWatch: (_path, bowl) =>
    latest(bowl)
      .slice(0, MAX_FIRST_ANSWERS)
      .reverse()
      .map((one) => marks.answer('rumor', one)),
  onPeek: (_path, bowl) => latest(bowl),
};

function latest({ saved }: Bowl): readonly Rumor[] {
  return (saved.get('latest') as readonly Rumor[] | undefined) ?? [];
}

function keep(one: Rumor, bowl: Bowl): Effect {
  return save('latest', [one, ...latest(bowl)].slice(0, MAX_SAVED));
}
