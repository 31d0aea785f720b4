/** Own messages that a stalled link has swallowed arrive at the neighbour's return, or are counted. */
import { describe, expect, test } from '@jest/globals';
import type { TopicEvent } from '../../../src/gossip.ts';
import { next } from '../../support/core-nodes.ts';
import { circleOf, lines, OPEN, printed, type Circle, type Person } from '../core/circle.ts';

const ELEVEN_MINUTES_MS = 660_000;
/** A newcomer gets four of these. */
const PICTURES = lines(8).map((line) => line.padEnd(60_000));

async function joined(circle: Circle, { node }: Person) {
  const topic = await circle.until(node.join({ name: 'news' }));
  const [heard, undelivered]: [string[], TopicEvent[]] = [[], []];
  topic.messages$.subscribe((bytes) => heard.push(Buffer.from(bytes).toString().trim()));
  topic.events$.subscribe((event) => event.type === 'Undelivered' && undelivered.push(event));
  const say = (texts: readonly string[]) =>
    circle.until(Promise.all(texts.map((one) => topic.gossip(Buffer.from(one)))));
  return { topic, heard, undelivered, say };
}

/** Bob stops reading while Ann sends, and then their link breaks. He stays away until he is unstalled. */
async function swallow({ network: { memory } }: Circle, ann: Person, bob: Person, send: () => Promise<unknown>) {
  memory.stall(bob.host);
  await send();
  memory.cut(ann.host, bob.host);
}

async function skip(circle: Circle, ms: number): Promise<void> {
  await circle.pass(1_000);
  circle.clock.advance(ms);
  await circle.pass(1_000);
}

describe('in a topic', () => {
  async function stalled(texts: readonly string[] = PICTURES, edges = 'bob~ann') {
    const scene = await circleOf(edges);
    const { circle, ann, bob } = scene;
    const [atAnn, atBob] = [await joined(circle, ann), await joined(circle, bob)];
    for (const other of circle.people.slice(2)) await joined(circle, other);
    await circle.pass(20_000);
    await swallow(circle, ann, bob, () => atAnn.say(texts));
    const lost = (count: number) => [{ type: 'Undelivered', peer: bob.id, count }];
    return { ...scene, atAnn, atBob, lost, memory: circle.network.memory };
  }

  test.each([
    ['bytes', PICTURES],
    ['count', lines(400)],
  ])("a neighbour that returns gets them, beyond a newcomer's %s, and none counts", async (_, texts) => {
    const { circle, bob, atAnn, atBob, memory } = await stalled(texts);
    memory.unstall(bob.host);
    await circle.pass(20_000);
    await skip(circle, ELEVEN_MINUTES_MS);
    await circle.until(atAnn.topic.leave());
    expect([atBob.heard, atAnn.undelivered]).toEqual([lines(texts.length), []]);
  });

  test('a neighbour whose link breaks again gets no more than a newcomer', async () => {
    const { circle, ann, bob, atAnn, atBob, memory, lost } = await stalled();
    await circle.pass(100);
    const back = next(atAnn.topic.events$, ({ type }) => type === 'NeighborUp');
    memory.unstall(bob.host);
    await circle.until(back.then(() => memory.cut(ann.host, bob.host)));
    await circle.pass(90_000);
    await circle.until(atAnn.topic.leave());
    expect([atBob.heard, atAnn.undelivered]).toEqual([lines(8).slice(4), lost(4)]);
  });

  test('those that a late return leaves out count at the leave', async () => {
    const { circle, bob, atAnn, atBob, memory, lost } = await stalled();
    await circle.pass(70_000);
    memory.unstall(bob.host);
    await circle.pass(90_000);
    await circle.until(atAnn.topic.leave());
    expect([atBob.heard, atAnn.undelivered]).toEqual([lines(8).slice(4), lost(4)]);
  });

  test('without a return they count once, when no newcomer can get them any more', async () => {
    const { circle, atAnn, lost } = await stalled();
    await skip(circle, 500_000);
    expect(atAnn.undelivered).toEqual([]);
    await skip(circle, 120_000);
    expect(atAnn.undelivered).toEqual(lost(8));
    await circle.until(atAnn.topic.leave());
    expect([atAnn.undelivered, printed]).toEqual([lost(8), []]);
  });

  test.each([1_000, 120_000])("they count once at the node's close after %d ms", async (ms) => {
    const { circle, ann, atAnn, lost } = await stalled();
    await skip(circle, ms);
    await ann.close();
    expect(atAnn.undelivered).toEqual(lost(8));
  });

  test('none counts that another neighbour has', async () => {
    const { circle, atAnn } = await stalled(PICTURES, 'bob~ann cat~ann');
    await circle.pass(5_000);
    await skip(circle, ELEVEN_MINUTES_MS);
    await circle.until(atAnn.topic.leave());
    expect([atAnn.undelivered, printed]).toEqual([[], []]);
  });

  test('none counts that a later neighbour has got', async () => {
    const { circle, ann, atAnn, lost } = await stalled();
    const atCat = await joined(circle, await circle.add('cat', {}, ann));
    await circle.pass(20_000);
    await skip(circle, ELEVEN_MINUTES_MS);
    expect([atCat.heard.length, atAnn.undelivered]).toEqual([4, lost(4)]);
  });
});

describe('in a wrapped app of an open network', () => {
  async function stalled() {
    const scene = await circleOf('bob~ann', { all: OPEN });
    await swallow(scene.circle, scene.ann, scene.bob, () => scene.ann.say(PICTURES));
    return scene;
  }

  test('a neighbour that returns gets them in order', async () => {
    const { circle, ann, bob } = await stalled();
    circle.network.memory.unstall(bob.host);
    await circle.pass(20_000);
    expect([bob.heard, ann.app.status.unconfirmed]).toEqual([lines(8), 0]);
  });

  test('without a return they are unconfirmed, and then stranded', async () => {
    const { circle, ann } = await stalled();
    await skip(circle, 120_000);
    expect(ann.app.status.unconfirmed).toBe(8);
    await skip(circle, ELEVEN_MINUTES_MS);
    expect([ann.told('stranded'), ann.told('undelivered'), printed]).toEqual([['unacknowledged 8'], [], []]);
  });
});
