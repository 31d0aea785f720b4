/** Nodes of `hearsay/gossip` on a network in memory. They are closed after each test. */
import { afterEach } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { firstValueFrom, filter, type Observable } from 'rxjs';
import type { HearsayNode, Identity, NodeOptions } from '../../src/gossip.ts';
import type { NodeLimits } from '../../src/base/limits.ts';
import { startGossipNode } from '../../src/node/root/gossip-only-node.ts';
import { quietly } from '../../src/node/problems/problems-option.ts';
import { createIdentity } from '../../src/transport/identity.ts';
import { MemoryNetwork } from '../../src/transport/memory-transport.ts';
import { ManualClock } from './clock.ts';

const open: (readonly [HearsayNode, NodeOptions['clock']])[] = [];
afterEach(async () => {
  await Promise.all(open.splice(0).map((each) => close(...each)));
});

/** Closing waits for peers that do not acknowledge, so a manual clock has to go on meanwhile. */
async function close(node: HearsayNode, clock: NodeOptions['clock']): Promise<void> {
  const ticking = clock instanceof ManualClock ? setInterval(() => clock.advance(1_000), 100) : undefined;
  await node.close().finally(() => clearInterval(ticking));
}

/** Everything that a node needs to start again: its identity, its disk and its address. */
export interface Remains {
  readonly identity: Identity;
  readonly store: NonNullable<NodeOptions['store']>;
  readonly listen: string;
}

/** The options of `createNode`, with all limits. */
export type TestOptions<Options = NodeOptions> = Partial<Omit<Options, 'limits'>> & {
  readonly limits?: Partial<NodeLimits>;
};

let made = 0;

export abstract class NetworkOf<Node extends HearsayNode, Options extends NodeOptions> {
  /** Messages so far, plus opened and closed connections. */
  traffic = 0;
  readonly memory: MemoryNetwork = new MemoryNetwork({
    schedule: (run) => {
      this.traffic += 1;
      setImmediate(run);
    },
  });

  /** Starts a node. Give its `remains` to restart one. */
  async node(
    name: string,
    given: TestOptions<Options> = {},
    remains: Remains = newRemains(name),
  ): Promise<Node & { readonly remains: Remains }> {
    const { limits, ...options } = given as TestOptions;
    const node = await this.start(
      { ...quietly(), ...remains, transports: [this.memory.transport(name)], ...options } as unknown as Options,
      limits,
    );
    open.push([node, options.clock]);
    return Object.assign(node, { remains });
  }

  protected abstract start(options: Options, limits: Partial<NodeLimits> | undefined): Promise<Node>;
}

export class TestNetwork extends NetworkOf<HearsayNode, NodeOptions> {
  protected start(options: NodeOptions, limits: Partial<NodeLimits> | undefined): Promise<HearsayNode> {
    return startGossipNode(options, limits);
  }
}

export function newRemains(name: string): Remains {
  made += 1;
  return { identity: createIdentity(), store: new MemoryLevel(), listen: `memory://${name}-${made}` };
}

/** Makes two nodes pals, and waits until both hear each other. */
export async function befriend(one: HearsayNode, other: HearsayNode): Promise<void> {
  await other.pals.redeem(await one.pals.invite());
}

/** The next matching value. */
export function next<T>(values$: Observable<T>, fits: (value: T) => boolean = () => true): Promise<T> {
  return firstValueFrom(values$.pipe(filter(fits)));
}
