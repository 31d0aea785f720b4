/** Friends in a group, on a network in memory. */
import { MemoryLevel } from 'memory-level';
import { filter, firstValueFrom } from 'rxjs';
import type { Group, HearsayNode } from '../../../../src/index.ts';
import { newRemains, TestNetwork, type Remains, type TestOptions } from '../../../support/nodes.ts';
import { foundingUnder } from './under-v2.ts';

export type Friend = HearsayNode & { readonly remains: Remains };

export class Friends {
  readonly network: TestNetwork = new TestNetwork();
  readonly #groupProtocol: 2 | 3 | undefined;

  /** @param groupProtocol of the groups that these nodes create. By default, as a node chooses */
  constructor(groupProtocol?: 2 | 3) {
    this.#groupProtocol = groupProtocol;
  }

  async node(name: string, options: TestOptions = {}, remains: Remains = newRemains(name)): Promise<Friend> {
    return foundingUnder(this.#groupProtocol, await this.network.node(name, { name, ...options }, remains));
  }

  /** The same person with the same disk, after a restart. */
  again(friend: Friend, name: string): Promise<Friend> {
    return this.node(name, {}, friend.remains);
  }

  /** Nodes in one group. The first one made it, and let the others in. */
  async group<Names extends readonly string[]>(
    ...names: Names
  ): Promise<{ -readonly [I in keyof Names]: [Friend, Group<string>] }> {
    const found: [Friend, Group<string>][] = [];
    for (const name of names) {
      const node = await this.node(name);
      const first = found[0]?.[1];
      found.push([
        node,
        first === undefined ? await node.group<string>('trip') : await node.accept<string>(await first.invite()),
      ]);
    }
    return found as { -readonly [I in keyof Names]: [Friend, Group<string>] };
  }
}

/** The node ends without a word, and its disk is as it was at that moment. */
export async function crashed(node: Friend): Promise<Remains> {
  const { remains } = node;
  const disk = remains.store as MemoryLevel<Buffer, Buffer>;
  const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const;
  const store = new MemoryLevel<Buffer, Buffer>(encodings);
  for await (const [key, value] of disk.iterator(encodings)) await store.put(key, value, encodings);
  await node.close();
  return { ...remains, store };
}

/** The lines of a chat. */
export const linesOf = (group: Group<string>): string[] =>
  group.history.map(({ from, data }) => `${from.name}: ${data}`);

/** Resolves when the history is like that. */
export async function history(group: Group<string>, fits: (lines: string[]) => boolean): Promise<string[]> {
  await firstValueFrom(group.history$.pipe(filter(() => fits(linesOf(group)))));
  return linesOf(group);
}

/** Resolves when the people are like that. */
export async function people(group: Group<string>, fits: (people: Group['people']) => boolean): Promise<string[]> {
  const found = await firstValueFrom(group.people$.pipe(filter(fits)));
  return found.map(({ name }) => name).sort();
}
