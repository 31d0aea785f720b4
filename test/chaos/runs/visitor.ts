/** The process of a user or a relay on a `Machine`. Its argument is {@link VisitorOptions} as JSON. */
import { filter, firstValueFrom } from 'rxjs';
import type { PeerId } from '../../../src/base/ids.ts';
import { createNode, withGossip, type NodeOptions } from '../../../src/index.ts';
import { endAtDamage, say, serveCommands } from './commands.ts';
import { marks, numbersAgent } from './numbers.ts';

export interface VisitorOptions extends Pick<
  NodeOptions,
  'dir' | 'listen' | 'durability' | 'keepers' | 'outbox' | 'relay' | 'storeForAnybody'
> {
  /** Names its numbers. */
  readonly index: number;
  /** Its handler never gets done with a friend's number. */
  readonly isStuck?: boolean;
}

/** `say` publishes the next number. `rest` resolves once the status lets the user close the app. */
export type Verb = 'id' | 'invite' | 'redeem' | 'block' | 'pals' | 'say' | 'rest' | 'state' | 'close';

const { index, isStuck, ...options } = JSON.parse(process.argv[2] ?? '') as VisitorOptions;
const node = await createNode({ direct: false, ...options });
endAtDamage(node);
const agent = { ...numbersAgent(index), ...(isStuck && { onAgent: () => new Promise<undefined>(() => undefined) }) };
const app = await node.run('numbers', withGossip(agent, { hops: 1, marks }));

async function perform(verb: Verb, value: string): Promise<unknown> {
  switch (verb) {
    case 'id':
      return node.id;
    case 'invite':
      return node.pals.invite();
    case 'redeem':
      return node.pals.redeem(value);
    case 'block':
      return node.pals.block(value as PeerId);
    case 'pals':
      return { targets: node.pals.targets(), blocked: node.pals.blocked() };
    case 'say':
      return app.poke('say');
    case 'rest':
      await firstValueFrom(app.status$.pipe(filter(({ unconfirmed, isSyncing }) => unconfirmed === 0 && !isSyncing)));
      return undefined;
    case 'state':
      return app.peek('/');
    case 'close':
      return node.close();
  }
}

serveCommands(perform);
const [address = ''] = node.addresses;
say({ ready: true, address });
