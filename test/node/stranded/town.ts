/** Friends who chat by links alone, unless a test gives them outboxes, on nodes that print their problems. */
import { afterEach, beforeEach, jest } from '@jest/globals';
import type { AgentEvent, SharingOptions } from '../../../src/index.ts';
import { PROBLEMS } from '../../../src/node/problems/problems-option.ts';
import { loadSentences } from '../../../src/node/problems/problems.ts';
import { named, Town, Visitor } from '../../extensions/outbox/visitors.ts';
import { befriend } from '../../support/nodes.ts';

export const printed: string[] = [];

beforeEach(async () => {
  await loadSentences();
  printed.length = 0;
  jest.spyOn(console, 'warn').mockImplementation((line: string) => void printed.push(line));
});
afterEach(() => void jest.restoreAllMocks());

/** Each `stranded` as its code, its count, and the name of its peer. */
export function strandedAt(author: Visitor, ...peers: readonly Visitor[]): readonly string[] {
  return (named(author, 'stranded') as AgentEvent[]).map(({ value, count, peer }) =>
    [value, count, ...(peer === undefined ? [] : [peers.find(({ id }) => id === peer)?.name ?? peer])].join(' '),
  );
}

export class Friends extends Town {
  override keepers: string[] = [];

  static async with(way: 'links' | 'outboxes'): Promise<Friends> {
    const town = new Friends();
    if (way === 'outboxes') town.keepers = [(await town.main.start()).url];
    return town;
  }

  visitor(name: string, sharing: SharingOptions = { hops: 1 }): Visitor {
    const options = { outbox: this.keepers.length > 0, [PROBLEMS]: {} };
    return Object.assign(new Visitor(name), { options, sharing });
  }

  /** The first is a friend of all others, and all are online. */
  async star<const Names extends readonly string[]>(names: Names, sharing?: SharingOptions) {
    const [first, ...others] = names.map((name) => this.visitor(name, sharing));
    await this.come(first!);
    for (const other of others) {
      await this.come(other);
      await this.until(befriend(first!.node, other.node));
    }
    await this.pass(5_000);
    return [first, ...others] as unknown as { readonly [At in keyof Names]: Visitor };
  }

  /** Writes the lines in one turn. */
  async write(author: Visitor, ...lines: readonly string[]): Promise<void> {
    for (const line of lines) author.chat.say(line);
    await this.pass(5_000);
  }

  /** Starts a node and its app, and lets no further time pass. */
  async open(one: Visitor, then: () => unknown): Promise<void> {
    one.clock = this.clock;
    const start = async (): Promise<void> => {
      one.node = await this.node('visitor', one.remains, { keepers: this.keepers, ...one.options });
      await one.run();
      await then();
    };
    await this.until(start());
  }

  /** Two friends are online together, or with outboxes take turns. Both are away before and after. */
  async meet(one: Visitor, other: Visitor): Promise<void> {
    if (this.keepers.length > 0) {
      for (const visitor of [one, other, one, other, one, other]) await this.visit(visitor);
      return;
    }
    await this.come(one);
    await this.visit(other, () => this.pass(20_000));
    await this.leave(one);
  }
}
