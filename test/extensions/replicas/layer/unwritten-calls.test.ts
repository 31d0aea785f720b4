/** An app that starts again after a failed write must not take its change for saved. Time is simulated. */
import { expect, test } from '@jest/globals';
import type { LayeredWrappedObject } from '../../../../src/extensions/replicas/layer/layered-object.ts';
import { pairIn, PLACES } from '../object/pair.ts';
import { FORMS, wordsIn, type Words } from './forms.ts';

const layerOf = ({ agent }: Words) => (agent.wrapped as LayeredWrappedObject).layered!;

test.each(PLACES.flatMap((place) => FORMS.map((form) => [place, form] as const)))(
  '%s, under `%s`, the next start writes a change that the disk has refused',
  async (place, form) => {
    const { world, ann, bob, run } = await pairIn(place);
    const [first, second, his] = [wordsIn(form), wordsIn(form), wordsIn(form)];
    const app = await run(ann, first.agent);
    await run(bob, his.agent);
    await world.settle(1_000);

    const disk = ann.store as unknown as { batch: unknown };
    const { batch } = disk;
    disk.batch = () => Promise.reject(new Error('disk full'));
    first.add('milk');
    const session = layerOf(first).session!;
    session.update();
    const calls = session.unwritten;
    await expect(world.until(app.saved())).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    disk.batch = batch;
    await world.until(app.close());

    layerOf(second).inherited = { calls, edits: [], taken: () => undefined };
    await world.until((await run(ann, second.agent)).saved());
    await world.settle(30_000);
    expect([second.all(), his.all()]).toEqual([['milk'], ['milk']]);
  },
);
