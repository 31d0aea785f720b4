/** Adds gossip to three apps that stay as they are: a message handler, an ordinary class, and an agent. */
import { join } from 'node:path';
import { createNode, withGossip, type HearsayNode, type ObjectApp } from 'hearsay';
import { firstValueFrom } from 'rxjs';
import * as z from 'zod';
import { inScratchDir } from '../scratch-dir.ts';
import { shareNotes } from './share-notes.ts';
import { shareRoom } from './share-room.ts';
import { Tips } from './tips.ts';

const methods = { add: z.object({ film: z.string() }) };

function share(node: HearsayNode, tips: Tips): Promise<ObjectApp<typeof methods>> {
  const adopt = () => tips.list().map((film) => ['add', { film }] as const);
  return node.run('tips', withGossip(tips, { methods, reset: () => tips.clear(), adopt, hops: 2 }));
}

export async function main(print: (line: string) => void): Promise<void> {
  await inScratchDir((dir) => shareRoom(dir, print));
  await inScratchDir(async (dir) => {
    await shareTips(join(dir, 'ann'), join(dir, 'bob'), print);
    await restart(join(dir, 'bob'), print);
  });
  await inScratchDir((dir) => shareNotes(dir, print));
}

async function shareTips(annDir: string, bobDir: string, print: (line: string) => void): Promise<void> {
  await using ann = await createNode({ dir: annDir, listen: 'ws://127.0.0.1:0' });
  await using bob = await createNode({ dir: bobDir });
  const [annsTips, bobsTips] = [new Tips(), new Tips()];
  const [atAnn, atBob] = [await share(ann, annsTips), await share(bob, bobsTips)];

  // Bob is a new subscriber, so he also gets the call from before.
  await atAnn.call.add({ film: 'Stalker' });
  const stalker = firstValueFrom(atBob.received$);
  await bob.pals.redeem(await ann.pals.invite());
  await stalker;
  const alien = firstValueFrom(atAnn.received$);
  await atBob.call.add({ film: 'Alien' });
  await alien;
  print(`ann's tips: ${annsTips.list().join(', ')}`);
  print(`bob's tips: ${bobsTips.list().join(', ')}`);
}

/** The class keeps its tips in memory only. hearsay replays the stored calls. */
async function restart(dir: string, print: (line: string) => void): Promise<void> {
  await using bob = await createNode({ dir });
  const tips = new Tips();
  await share(bob, tips);
  print(`after a restart: ${tips.list().join(', ')}`);
}
