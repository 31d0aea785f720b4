/**
 * Adds gossip to an existing agent, `notes`. Its code and its saved notes stay as they are, and pals now share their
 * notes.
 */
import { join } from 'node:path';
import { createNode, defineMarks, withGossip, type Agent, type App } from 'hearsay';
import { filter, firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { notes, type Note } from './notes.ts';

const marks = defineMarks({ note: z.object({ by: z.string(), text: z.string() }) });

/** Publishes each new note, and adds the notes of others as if they were pokes. */
const sharing: Agent = {
  ...notes,
  onPoke: (poked, bowl) => [...notes.onPoke(poked, bowl), marks.invent('note', poked.data as Note)],
  onAgent: (wire, sign, bowl) => {
    const heard = marks.heard(wire, sign);
    return heard?.mark === 'note' ? notes.onPoke(heard, bowl) : undefined;
  },
};

export async function shareNotes(dir: string, print: (line: string) => void): Promise<void> {
  await before(join(dir, 'ann'), print);
  await after(join(dir, 'ann'), join(dir, 'bob'), print);
}

/** Runs the app without gossip. */
async function before(dir: string, print: (line: string) => void): Promise<void> {
  await using ann = await createNode({ dir });
  const app = await ann.run('notes', notes);
  await app.poke('note', { by: 'ann', text: 'milk' });
  print(`without gossip, ann has: ${texts(app)}`);
}

/** Runs the wrapped app under the same name, in the same directory. */
async function after(annDir: string, bobDir: string, print: (line: string) => void): Promise<void> {
  await using ann = await createNode({ dir: annDir, listen: 'ws://127.0.0.1:0' });
  await using bob = await createNode({ dir: bobDir });
  const atAnn = await ann.run('notes', withGossip(sharing, { marks }));
  const atBob = await bob.run('notes', withGossip(sharing, { marks }));
  print(`with gossip, ann still has: ${texts(atAnn)}`);
  const noted = (app: App, text: string): Promise<unknown> =>
    firstValueFrom(app.watch('/notes').pipe(filter(({ data }) => (data as Note).text === text)));

  // Bob is a new subscriber, so he also gets the note from before.
  const milk = noted(atBob, 'milk');
  await bob.pals.redeem(await ann.pals.invite());
  await milk;
  const eggs = noted(atBob, 'eggs');
  await atAnn.poke('note', { by: 'ann', text: 'eggs' });
  await eggs;
  const bread = noted(atAnn, 'bread');
  await atBob.poke('note', { by: 'bob', text: 'bread' });
  await bread;
  print(`ann has: ${texts(atAnn)}`);
  print(`bob has: ${texts(atBob)}`);
}

function texts(app: App): string {
  return (app.peek('/notes') as readonly Note[]).map(({ by, text }) => `${text} (${by})`).join(', ');
}
