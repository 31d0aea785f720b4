/** An own message that waits for its first reader is `unconfirmed`, and after a crash it arrives or is counted. */
import { describe, expect, test } from '@jest/globals';
import { AUTHOR, circleOf, FOLLOWER, lines, OPEN, printed, type Person } from './circle.ts';

const ELEVEN_MINUTES_MS = 660_000;

/** The counts of losses that the node has saved for the app. */
async function savedLosses({ disk }: Person): Promise<string> {
  const values = await disk.values({ valueEncoding: 'utf8' }).all();
  return values.filter((value) => value.includes('"unrecorded"')).join();
}

describe('in an open network without a neighbour', () => {
  async function alone(program = {}) {
    const all = await circleOf('bob~ann', { all: { ...OPEN, ...program } });
    await all.bob.close();
    await all.ann.say(lines(3));
    return all;
  }

  test('messages are unconfirmed until the first neighbour has acknowledged them', async () => {
    const { circle, ann, bob } = await alone();
    const seen: (readonly [number, number])[] = [];
    ann.app.status$.subscribe(({ unconfirmed }) => seen.push([unconfirmed, bob.heard.length]));
    await circle.pass(5_000);
    await bob.start();
    await circle.pass(20_000);
    expect(seen[0]).toEqual([3, 0]);
    expect(seen.filter(([unconfirmed]) => unconfirmed === 0)).toEqual([[0, 3]]);
  });

  test('they stop counting once they are stranded', async () => {
    const { circle, ann } = await alone();
    circle.clock.advance(ELEVEN_MINUTES_MS);
    await circle.pass(1_000);
    expect([ann.app.status.unconfirmed, ann.told('stranded')]).toEqual([0, ['no-reader 3']]);
  });

  test('they arrive after a kill, and no later start counts them', async () => {
    const { circle, ann, bob } = await alone();
    await ann.kill();
    await ann.start();
    expect(ann.app.status.unconfirmed).toBe(3);
    await bob.start();
    await circle.pass(20_000);
    await ann.kill();
    circle.clock.advance(ELEVEN_MINUTES_MS);
    await ann.start();
    await circle.pass(5_000);
    expect([bob.heard, ann.told('stranded'), ann.app.status.unconfirmed]).toEqual([lines(3), [], 0]);
  });

  test('the start that comes too late prints their count, and the next one does not', async () => {
    const { circle, ann } = await alone();
    await ann.kill();
    circle.clock.advance(ELEVEN_MINUTES_MS);
    await ann.start();
    await circle.pass(2_000);
    await ann.kill();
    await ann.start();
    await circle.pass(2_000);
    expect(ann.told('stranded')).toEqual(['no-reader 3']);
    expect(printed).toEqual([expect.stringContaining('3 messages reached nobody')]);
  });

  test.each([
    [{}, true],
    [{ pass: true }, false],
    [{ durable: false }, false],
  ])('with %j, whether the disk notes them is %s', async (program, isNoted) => {
    const { circle, ann } = await alone(program);
    await circle.pass(120_000);
    expect((await savedLosses(ann)) !== '').toBe(isNoted);
  });

  test('a local message does not count', async () => {
    const { circle, ann } = await circleOf('ann', { all: OPEN });
    await circle.until(ann.app.publish('line', 'a draft', 0));
    expect([ann.app.status.unconfirmed, await savedLosses(ann)]).toEqual([0, '']);
  });
});

describe.each([
  ['follower', 'bob>ann', { ann: AUTHOR, bob: FOLLOWER }],
  ['neighbour', 'bob~ann', { all: OPEN }],
])('with one %s', (_, edges, programs) => {
  test('a start counts the messages that were on their way at a kill', async () => {
    const { circle, ann, bob } = await circleOf(edges, programs);
    await ann.say('confirmed');
    await circle.pass(2_000);
    circle.network.memory.stall(bob.host);
    await ann.say(lines(3));
    expect(ann.app.status.unconfirmed).toBe(3);
    await ann.kill();
    await bob.kill();
    circle.clock.advance(ELEVEN_MINUTES_MS);
    await ann.start();
    await circle.pass(2_000);
    expect([ann.told('stranded'), ann.app.status.unconfirmed]).toEqual([['unacknowledged 3'], 0]);
  });

  test('a start counts none that were acknowledged before a kill', async () => {
    const { circle, ann } = await circleOf(edges, programs);
    await ann.say(lines(3));
    await circle.pass(2_000);
    await ann.kill();
    circle.clock.advance(ELEVEN_MINUTES_MS);
    await ann.start();
    await circle.pass(2_000);
    expect(ann.told('stranded')).toEqual([]);
  });
});
