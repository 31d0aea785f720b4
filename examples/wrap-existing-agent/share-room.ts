/** Shares the lines of `Room` over two hops, from Ann through Bob to Cat. An operator keeps commands at home. */
import { join } from 'node:path';
import { args, createNode, handlers, withGossip, type HearsayNode } from 'hearsay';
import { filter, firstValueFrom, type Observable } from 'rxjs';
import * as z from 'zod';
import { Room } from './room.ts';

async function share(node: HearsayNode): Promise<{ room: Room; received$: Observable<unknown> }> {
  const room = new Room();
  const target = handlers(room, { chat: { send: 'send', receive: 'onMessage' } });
  const shared = withGossip(target, {
    events: { chat: args(z.string(), z.string()) },
    outgoing: filter(({ data: [, text] }) => !text.startsWith('/')),
    hops: 2,
  });
  const { received$ } = await node.run('room', shared);
  return { room, received$ };
}

export async function shareRoom(dir: string, print: (line: string) => void): Promise<void> {
  await using bob = await createNode({ dir: join(dir, 'bob'), listen: 'ws://127.0.0.1:0' });
  await using ann = await createNode({ dir: join(dir, 'ann'), listen: false });
  await using cat = await createNode({ dir: join(dir, 'cat'), listen: false });
  for (const node of [ann, cat]) await node.pals.redeem(await bob.pals.invite());
  const [atAnn, , atCat] = await Promise.all([share(ann), share(bob), share(cat)]);

  const heard = firstValueFrom(atCat.received$);
  atAnn.room.send('ann', '/mute bob');
  atAnn.room.send('ann', 'hello');
  await heard;
  print(`ann's room: ${atAnn.room.lines.join(', ')}`);
  print(`cat's room: ${atCat.room.lines.join(', ')}`);
}
