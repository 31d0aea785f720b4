/** A handler that kills its process on an item or a reply. A crash is a copy of the store from within the handler. */
import { describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { identity } from 'rxjs';
import type { Agent } from '../../../src/index.ts';
import { marks, Town, type Lender, type Setup } from './lenders.ts';

const BYTES = { keyEncoding: 'view', valueEncoding: 'view' } as const;

/** Bob's handler never returns from a text that begins with "deadly". */
async function town(setup: Setup) {
  const people = new Town();
  const heard: string[] = [];
  let release: (() => void) | undefined;
  const agent: Agent = {
    onAgent(wire, sign) {
      const data = marks.heard(wire, sign)?.data;
      const text = typeof data === 'object' && 'what' in data ? data.what : data;
      if (typeof text !== 'string') return undefined;
      heard.push(text);
      return text.startsWith('deadly') ? new Promise((end) => (release = () => end(undefined))) : undefined;
    },
  };
  const [ann, bob] = [await people.lender('ann'), await people.lender('bob', { ...setup, agent })];
  await people.befriend(ann, bob);
  const crash = async (lender: Lender): Promise<void> => {
    await people.pass(1_000);
    const { remains } = lender.node;
    const entries = await (remains.store as MemoryLevel).iterator<Uint8Array, Uint8Array>(BYTES).all();
    const store = new MemoryLevel();
    await store.batch(
      entries.map(([key, value]) => ({ type: 'put' as const, key, value })),
      BYTES,
    );
    const count = heard.length;
    release?.();
    await people.stop(lender);
    heard.length = count;
    Object.assign(remains, { store });
    await people.start(lender);
  };
  return { people, ann, bob, heard, crash };
}

describe.each([
  ['without `incoming`', {}],
  ['with `incoming`', { incoming: identity }],
])('%s', (_name, setup) => {
  test.each(['item', 'reply'])('the %s that five processes died of is skipped for good, and reported', async (kind) => {
    const { people, ann, bob, heard, crash } = await town(setup);
    await people.until(bob.post('tent'));
    await people.pass(1_000);
    const send = (text: string) =>
      kind === 'item' ? ann.post(text) : ann.app.reply(ann.item('tent').address, 'answer', text);
    await people.until(Promise.all(['deadly', 'harmless'].map(send)));
    await people.pass(1_000);
    // A node runs on for a moment after its copy, and must acknowledge nothing then.
    await people.stop(ann);
    for (let start = 0; start < 8; start += 1) await crash(bob);
    await people.start(ann);
    await people.settle();

    expect(heard.toSorted()).toEqual([...new Array<string>(5).fill('deadly'), 'harmless']);
    const address =
      kind === 'item' ? ann.item('deadly').address : ann.app.replies().find(({ data }) => data === 'deadly')?.address;
    expect(bob.events.filter(({ name }) => name === 'poison')).toMatchObject([
      { count: 5, peer: ann.node.id, detail: { address } },
    ]);
    await people.until(ann.post('deadly', 'mended'));
    await people.settle();
    expect([heard.at(-1), bob.item('deadly').data.what]).toEqual(['mended', 'mended']);
    await people.stop(ann, bob);
  });
});
