/**
 * Changes how far messages travel, whom an app hears and whom it tells, all while the app is running.
 * Zoe has added Ann as a pal, but Ann has not added Zoe.
 */
import { join } from 'node:path';
import { configure, createNode, defineMarks, save, withGossip, type Agent, type GossipConfig } from 'hearsay';
import { filter, firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { inScratchDir } from '../scratch-dir.ts';

const marks = defineMarks({ line: z.string().max(200) });

/** The poke `say` publishes a line, and `trust` changes the config. New subscribers get the last line. */
const chat: Agent = {
  onPoke: ({ mark, data }) => {
    if (mark === 'trust') return configure(data as Partial<GossipConfig>);
    return [save('last', data), marks.invent('line', data as string)];
  },
  onWatch: (_path, { saved }) => (saved.has('last') ? marks.answer('line', saved.get('last') as string) : undefined),
};

export async function main(print: (line: string) => void): Promise<void> {
  await inScratchDir((dir) => story(dir, print));
}

async function story(dir: string, print: (line: string) => void): Promise<void> {
  await using ann = await createNode({ dir: join(dir, 'ann'), listen: 'ws://127.0.0.1:0' });
  await using zoe = await createNode({ dir: join(dir, 'zoe'), bootstrap: ann.addresses });
  const atAnn = await ann.run('chat', withGossip(chat, { hear: 'mutuals', marks }));
  const atZoe = await zoe.run('chat', withGossip(chat, { tell: 'anybody', marks }));
  atAnn.received$.subscribe(({ data }) => print(`ann hears: ${String(data)}`));
  const annHears = (line: string): Promise<unknown> =>
    firstValueFrom(atAnn.received$.pipe(filter(({ data }) => data === line)));
  const zoeSays = async (line: string): Promise<void> => {
    print(`zoe says: ${line}`);
    await atZoe.poke('say', line);
  };
  const trust = async (name: string, app: typeof atAnn, change: Partial<GossipConfig>): Promise<void> => {
    print(`${name} sets ${JSON.stringify(change)}`);
    await app.poke('trust', change);
  };

  const near = firstValueFrom(ann.pals.changes$.pipe(filter(({ type }) => type === 'near')));
  await zoe.pals.meet(ann.id);
  await near;

  // Ann hears only mutuals. As soon as she hears anybody, she subscribes to Zoe and gets her last line.
  await zoeSays('good morning');
  const morning = annHears('good morning');
  await trust('ann', atAnn, { hear: 'anybody' });
  await morning;
  const lunch = annHears('lunch?');
  await zoeSays('lunch?');
  await lunch;

  // With 0 hops, nothing leaves Zoe's node.
  await trust('zoe', atZoe, { hops: 0 });
  await zoeSays('I am on a diet');
  await trust('zoe', atZoe, { hops: 1 });
  const dinner = annHears('dinner?');
  await zoeSays('dinner?');
  await dinner;

  // Zoe tells only mutuals from now on. Ann is not one, so her subscription ends.
  const kicked = firstValueFrom(atAnn.events$.pipe(filter(({ name }) => name === 'kicked')));
  await trust('zoe', atZoe, { tell: 'mutuals' });
  await kicked;
  print('ann no longer hears zoe');
  await zoeSays('among us');
}
