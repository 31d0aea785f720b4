/** A list of notes. This app knows nothing about gossip. */
import { fact, save, type Agent, type Bowl } from 'hearsay';

export interface Note {
  readonly by: string;
  readonly text: string;
}

/** `app.poke('note', note)` adds a note. The path `/notes` can be watched and read. */
export const notes = {
  onPoke: ({ data }, bowl) => [save('notes', [...all(bowl), data]), fact(['/notes'], 'note', data)],
  onWatch: (_path, bowl) => all(bowl).map((note) => fact([], 'note', note)),
  onPeek: (_path, bowl) => all(bowl),
} satisfies Agent;

function all({ saved }: Bowl): readonly Note[] {
  return (saved.get('notes') as readonly Note[] | undefined) ?? [];
}
