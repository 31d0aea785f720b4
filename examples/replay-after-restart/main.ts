/**
 * Every message arrives once, even after a restart: Bob comes back, Ann's app sends him her latest lines again, and his
 * app gets only the new one. Then Bob moves his seen-set to another machine, where the same is true.
 */
import { join } from 'node:path';
import { createNode, defineMarks, save, withGossip, type Agent, type Bowl, type Effect, type SeenEntry } from 'hearsay';
import { filter, firstValueFrom, from, lastValueFrom, toArray } from 'rxjs';
import * as z from 'zod';
import { inScratchDir } from '../scratch-dir.ts';

const marks = defineMarks({ line: z.string().max(200) });

/** Saves all lines, and sends the latest five to each new subscriber. */
const chat: Agent = {
  onPoke: ({ data }, bowl) => [keep(data as string, bowl), marks.invent('line', data as string)],
  onAgent: (wire, sign, bowl) => {
    const heard = marks.heard(wire, sign);
    return heard?.mark === 'line' ? keep(heard.data, bowl) : undefined;
  },
  onWatch: (_path, bowl) =>
    lines(bowl)
      .slice(-5)
      .map((line) => marks.answer('line', line)),
  onPeek: (_path, bowl) => lines(bowl),
};

function lines({ saved }: Bowl): readonly string[] {
  return (saved.get('lines') as readonly string[] | undefined) ?? [];
}

function keep(line: string, bowl: Bowl): Effect {
  return save('lines', [...lines(bowl), line]);
}

/** Reads Bob's seen-set from disk. */
async function exported(dir: string): Promise<readonly SeenEntry[]> {
  await using bob = await createNode({ dir });
  return await lastValueFrom(bob.seen('chat').replay().pipe(toArray()));
}

export async function main(print: (line: string) => void): Promise<void> {
  await inScratchDir(async (dir) => {
    await using ann = await createNode({ dir: join(dir, 'ann'), listen: 'ws://127.0.0.1:0' });
    const atAnn = await ann.run('chat', withGossip(chat, { marks }));
    /** Runs Bob's node until he has heard all that Ann says. */
    const visit = async (
      home: string,
      annSays: readonly string[],
      invite?: string,
      seen: readonly SeenEntry[] = [],
    ): Promise<void> => {
      await using bob = await createNode({ dir: join(dir, home) });
      await bob.seen('chat').restore(from(seen));
      print(`bob remembers ${bob.seenCount} ids`);
      const atBob = await bob.run('chat', withGossip(chat, { marks }));
      atBob.received$.subscribe(({ data }) => print(`bob hears: ${String(data)}`));
      if (invite !== undefined) await bob.pals.redeem(invite);
      const heardAll = firstValueFrom(atBob.received$.pipe(filter(({ data }) => data === annSays.at(-1))));
      for (const line of annSays) await atAnn.poke('say', line);
      await heardAll;
      print(`bob has: ${(atBob.peek('/lines') as readonly string[]).join(', ')}`);
    };
    await visit('bob', ['one', 'two', 'three'], await ann.pals.invite());
    // Bob subscribes again, and Ann's app sends him lines that he already has.
    await visit('bob', ['four']);
    const seen = await exported(join(dir, 'bob'));
    print(`${seen.length} ids move to the other machine`);
    await visit('elsewhere', ['five'], await ann.pals.invite(), seen);
  });
}
