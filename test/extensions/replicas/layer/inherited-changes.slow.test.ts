/** A page can close after its change has reached the disk, and before it has taken that change out of its stash. */
import { expect, test } from '@jest/globals';
import type { LayeredWrappedObject } from '../../../../src/extensions/replicas/layer/layered-object.ts';
import { SNAPSHOT_EVERY } from '../../../../src/extensions/replicas/object/checkpoint-ladder.ts';
import { TestNetwork } from '../../../support/nodes.ts';
import { FORMS, wordsIn, type Words } from './forms.ts';

const layerOf = ({ agent }: Words) => (agent.wrapped as LayeredWrappedObject).layered!;

test.each(FORMS)('under `%s`, a stashed change that a checkpoint has is not written again', async (form) => {
  const node = await new TestNetwork().node('ann');
  const first = wordsIn(form);
  const app = await node.run('words', first.agent);
  first.add('milk');
  const session = layerOf(first).session!;
  session.update();
  const calls = session.unwritten;
  expect(calls).toHaveLength(1);
  for (let i = 0; i < SNAPSHOT_EVERY + 100; i += 1) {
    first.add(`word ${i}`);
    await app.saved();
  }
  const { unconfirmed } = app.status;
  await app.close();

  const second = wordsIn(form);
  layerOf(second).inherited = { calls, edits: [], taken: () => undefined };
  const again = await node.run('words', second.agent);
  await again.saved();
  expect([again.status.unconfirmed, second.all()]).toEqual([unconfirmed, first.all()]);
});
