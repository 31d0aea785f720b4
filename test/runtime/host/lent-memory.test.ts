/** Messages lie in memory that is used again. Here, it is filled with rubbish as soon as it is given back. */
import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../src/gossip.ts';
import { isBytes } from '../../../src/base/util/is-bytes.ts';
import { befriend, next, TestNetwork } from '../../support/core-nodes.ts';
import '../../support/rubbish.ts';

/** For a slab, each pool of lent buffers, and a message that is cut into frames. */
const SIZES = [10, 300, 5_000, 16_384, 60_000];

test('messages of all sizes arrive as they were published', async () => {
  const marks = defineMarks({ bytes: (value) => (isBytes(value) ? value : undefined) });
  const network = new TestNetwork();
  const [ann, bob] = [await network.node('ann'), await network.node('bob')];
  const agent = withGossip({ onPoke: ({ data }) => marks.invent('bytes', data as Uint8Array) }, { marks });
  const [atAnn, atBob] = [await ann.run('bytes', agent), await bob.run('bytes', agent)];
  await befriend(ann, bob);
  const sent = SIZES.flatMap((size) => [1, 2, 3, 4].map((fill) => new Uint8Array(size).fill(fill)));
  const heard: Uint8Array[] = [];
  atBob.received$.subscribe(({ data }) => heard.push(data as Uint8Array));
  const last = next(atBob.received$, () => heard.length === sent.length);
  // Many in one turn, then one in each.
  await Promise.all(sent.slice(0, 10).map((bytes) => atAnn.poke('do', bytes)));
  for (const bytes of sent.slice(10)) await atAnn.poke('do', bytes);
  await last;
  expect(heard).toEqual(sent);
});
