/** `npm start`: a wrapped handler among three nodes, with a change of trust and a restart. */
import { join } from 'node:path';
import { createNode, handlers, withGossip } from 'hearsay';
import { filter, firstValueFrom, interval, throwError, timeout } from 'rxjs';
import * as z from 'zod';
import { inScratchDir } from '../scratch-dir.ts';
import { Chat } from './chat.ts';

type Print = (line: string) => void;
type Person = Awaited<ReturnType<typeof start>>;
type Sent = Readonly<Record<'id' | 'line', string>>;

const PATIENCE_MS = 20_000;

/** All that the app needs of hearsay: a call of `send` here becomes a call of `onMessage` at each friend. */
async function start(name: string, home: string, nodes: AsyncDisposableStack) {
  const chat = new Chat();
  const node = nodes.use(await createNode({ dir: join(home, name), listen: 'ws://127.0.0.1:0' }));
  const wrapped = handlers(chat, { line: { send: 'send', receive: 'onMessage' } });
  const app = await node.run('chat', withGossip(wrapped, { events: { line: z.string() } }));
  return { name, chat, node, app };
}

export async function main(print: Print): Promise<void> {
  await inScratchDir((home) => story(home, print));
  print('\nThe source is examples/three-friends/main.ts. To open a room in your browser, run:');
  print('  npm run example -- room');
}

async function story(home: string, print: Print): Promise<void> {
  await using nodes = new AsyncDisposableStack();
  const ann = await start('Ann', home, nodes);
  let bob = await start('Bob', home, nodes);
  const cat = await start('Cat', home, nodes);
  for (const friend of [bob, cat]) await friend.node.pals.redeem(await ann.node.pals.invite());
  print('Ann, Bob and Cat each run a node on this computer, and Ann is a friend of both.\n');

  const annSends = async (line: string): Promise<Sent> => {
    const published = firstValueFrom(ann.app.published$);
    print(`Ann sends "${line}".`);
    ann.chat.send(line);
    return { id: (await published).id, line };
  };
  /** Prints what the handlers of Bob and Cat have got, and throws unless exactly the readers have got the line. */
  const check = async ({ id, line }: Sent, readers: readonly Person[]): Promise<void> => {
    const isAcknowledged = ({ node }: Person): boolean =>
      ann.app.explain(id)?.peers.some(({ peer, state }) => peer === node.id && state === 'has') === true;
    await until(() => readers.every((one) => one.chat.unread.length > 0 && isAcknowledged(one)));
    for (const one of [bob, cat]) {
      const got = quote(one.chat.unread.splice(0));
      const expected = quote(readers.includes(one) ? [line] : []);
      print(`  ${one.name} gets ${got}.`);
      if (got !== expected) throw new Error(`${one.name} should have got ${expected}.`);
    }
  };

  await check(await annSends('hello'), [bob, cat]);

  await ann.node.pals.meet(bob.node.id, ['family']);
  await ann.app.configure({ tell: { label: 'family' } });
  print('\nAnn labels Bob as family, and from now on tells only her family.');
  await check(await annSends('for the family'), [bob]);

  await bob.node.close();
  print("\nBob's node stops.");
  const waiting = await annSends('while you were out');
  bob = await start('Bob', home, nodes);
  print("Bob's node starts again, from its disk.");
  await check(waiting, [bob]);

  // Lines arrive in order, so this one proves that none of the family's is still on its way to Cat.
  await ann.app.configure({ tell: 'mutuals' });
  print('\nAnn tells all her friends again.');
  await check(await annSends('good night'), [bob, cat]);
}

async function until(isDone: () => boolean): Promise<void> {
  const late = () => throwError(() => new Error(`The line has not arrived within ${PATIENCE_MS / 1000} s.`));
  await firstValueFrom(interval(50).pipe(filter(isDone), timeout({ first: PATIENCE_MS, with: late })));
}

function quote(lines: readonly string[]): string {
  return lines.map((line) => `"${line}"`).join(' and ') || 'nothing';
}
