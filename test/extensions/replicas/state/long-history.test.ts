import { expect, test } from '@jest/globals';
import { pairIn, PLACES } from '../object/pair.ts';
import { notes } from './notes.ts';

test.each(PLACES)(
  '%s, a long history reaches a running app, and a change from before it finds its place',
  async (place) => {
    const { world, ann, bob, run } = await pairIn(place);
    const [early, hers, his] = [notes(), notes({ text: ['body'], intervalMs: 0 }), notes()];
    await ann.stop();
    await run(bob, early.agent);
    early.type('early');
    await bob.stop();
    await world.settle();
    const app = await run(await ann.start(), hers.agent);
    for (let n = 0; n < 6_000; n += 1) await Promise.resolve(hers.type(String(n % 10), n % 50));
    await world.until(app.saved());
    const expected = `${hers.now().body}early`;
    const { status } = await run(await bob.start(), his.agent).then((one) => world.settle().then(() => one));
    expect([hers.now().body, his.now().body, status.isCaughtUp]).toEqual([expected, expected, true]);
  },
);
