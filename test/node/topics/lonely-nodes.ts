/** Nodes that get no neighbour in an open network, each with what `explain()` must say. */
import type { GossipConfig, HearsayNode, Transport } from '../../../src/index.ts';
import { PROBLEMS } from '../../../src/node/problems/problems-option.ts';
import { inTime } from '../../support/in-time.ts';
import type { TestNetwork, TestOptions } from '../../support/nodes.ts';
import { gossiping, OpenTopic } from '../../support/open-topic.ts';

/** A transport behind a proxy that does not pass on paths with this part. */
export function withoutPath({ memory }: TestNetwork, name: string, part: string): TestOptions {
  const inner = memory.transport(name);
  const dial: Transport['dial'] = (address, signal) =>
    address.includes(part) ? Promise.reject(new Error('404')) : inner.dial(address, signal);
  return { transports: [{ ...inner, dial }] };
}

export class LonelyNodes extends OpenTopic {
  printing(name: string, options: TestOptions = {}): Promise<HearsayNode> {
    return this.network.node(name, { clock: this.clock, [PROBLEMS]: {}, ...options } as TestOptions);
  }

  relay(): Promise<HearsayNode> {
    return this.printing('relay', { relay: 'anybody', discover: false });
  }

  page(name: string, at: HearsayNode, options: TestOptions = {}): Promise<HearsayNode> {
    return this.printing(name, { listen: false, bootstrap: at.addresses, ...options });
  }

  async explained(node: HearsayNode, config: Partial<GossipConfig> = {}, seconds = 3): Promise<string> {
    const app = await node.run('lines', gossiping(config));
    await this.pass(seconds);
    return inTime(this.clock, app.explain());
  }
}

interface Isolation {
  readonly name: string;
  readonly make: (world: LonelyNodes) => Promise<string>;
  readonly cause: RegExp;
  readonly remedy: RegExp;
}

const oneWay = (first: 'hear' | 'tell', second: 'hear' | 'tell') => async (world: LonelyNodes) => {
  const relay = await world.relay();
  await world.explained(await world.page('ann', relay), { [first]: 'mutuals' });
  return world.explained(await world.page('bob', relay), { [second]: 'mutuals' });
};

export const ISOLATIONS: readonly Isolation[] = [
  {
    name: 'an open network without `bootstrap`',
    make: async (world) => world.explained(await world.printing('ann')),
    cause: /\(no-bootstrap-link\): it names no node in `bootstrap`/,
    remedy: /Name a member or a relay there/,
  },
  {
    name: 'an open network whose bootstrap node does not answer',
    make: async (world) => world.explained(await world.printing('ann', { bootstrap: ['memory://nobody'] })),
    cause: /\(no-bootstrap-link\): it has no link to a node of `bootstrap`/,
    remedy: /Check that one runs, and its address/,
  },
  {
    name: 'an open network with nobody else',
    make: async (world) => world.explained(await world.page('ann', await world.relay())),
    cause: /\(nobody-else\): nobody else is there/,
    remedy: /the same name, and a common node in `bootstrap`/,
  },
  {
    name: 'a reader who joins a teller at a relay',
    make: oneWay('hear', 'tell'),
    cause: /\(nobody-else\).*a relay does not introduce two such nodes/,
    remedy: /Name the other one in `bootstrap`/,
  },
  {
    name: 'a teller who joins a reader at a relay',
    make: oneWay('tell', 'hear'),
    cause: /\(nobody-else\).*a relay does not introduce two such nodes/,
    remedy: /Name the other one in `bootstrap`/,
  },
  {
    name: 'an open network behind a proxy that passes no circuit on',
    make: async (world) => {
      const relay = await world.relay();
      await world.explained(await world.page('ann', relay));
      return world.explained(await world.page('bob', relay, withoutPath(world.network, 'bob', '/to/')), {}, 20);
    },
    cause: /\(dials-failed\): its dials of other members fail/,
    remedy: /whose proxy passes on all paths/,
  },
  {
    name: 'an open network whose bootstrap node is full',
    make: async (world) => {
      const member = await world.printing('member', { limits: { maxLinks: 2 } });
      await world.explained(member);
      for (const name of ['ann', 'bob']) await world.explained(await world.page(name, member));
      return world.explained(await world.page('cat', member), {}, 15);
    },
    cause: /\(refused\): it was refused/,
    remedy: /Name a further node there/,
  },
];
