/** Each own message waits, is confirmed, stays local by choice, or is counted by the event `stranded`. */
import { describe, expect, test } from '@jest/globals';
import { filter } from 'rxjs';
import { DAY_MS } from '../../extensions/outbox/visitors.ts';
import { Friends, printed, strandedAt } from './town.ts';
import '../../support/cheap-scrypt.ts';

const FAMILY = { tell: { label: 'family' } } as const;

/** Cat has confirmed three lines, which still wait for Bob. */
async function withBacklog(way: 'links' | 'outboxes' = 'links') {
  const town = await Friends.with(way);
  const [ann, bob, cat] = await town.star(['ann', 'bob', 'cat']);
  await town.until(ann.node.pals.meet(cat.id, ['family']));
  await town.write(ann, 'delivered');
  await town.leave(bob);
  await town.write(ann, 'one', 'two', 'three');
  return { town, ann, bob, cat };
}

describe('the end of a backlog counts the own messages in it', () => {
  type Scene = Awaited<ReturnType<typeof withBacklog>>;
  test.each<[string, (scene: Scene) => Promise<unknown>, number]>([
    ['excluded', ({ ann }) => ann.app.configure(FAMILY), 1],
    ['parted', ({ ann, bob }) => ann.node.pals.part(bob.id), 1],
    ['blocked', ({ ann, bob }) => ann.node.pals.block(bob.id), 0],
  ])('as %s', async (code, end, lines) => {
    const scene = await withBacklog();
    const { town, ann, bob } = scene;
    await town.until(end(scene));
    await town.write(ann, 'later');
    expect(strandedAt(ann, bob)).toEqual([`${code} 3 bob`]);
    expect(printed).toEqual(Array(lines).fill(expect.stringMatching(/^hearsay, app chat: 3 messages will not go to/)));
    expect(await town.until(ann.app.explain())).toContain('`stranded`');
  });

  test('at the next start, if the app was closed', async () => {
    const { town, ann, bob } = await withBacklog();
    await town.until(ann.app.close().then(() => ann.node.pals.part(bob.id)));
    await town.leave(ann);
    await town.visit(ann);
    await town.visit(ann);
    expect(strandedAt(ann, bob)).toEqual(['parted 3 bob']);
  });

  test('as unacknowledged, if the friend may have read them at the relay', async () => {
    const { town, ann, bob } = await withBacklog('outboxes');
    await town.until(ann.app.configure(FAMILY));
    await town.pass(5_000);
    expect([strandedAt(ann, bob), printed]).toEqual([['unacknowledged 3 bob'], []]);
  });

  test('once for a person, without those that another device has', async () => {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(['ann', 'bob']);
    const laptop = town.visitor('laptop');
    laptop.options = { ...laptop.options, link: await town.until(bob.node.me.link({ confirm: () => true })) };
    await town.visit(laptop, () => town.pass(20_000));
    expect(ann.node.pals.targets()).toHaveLength(2);
    await town.write(ann, 'only the phone has this');
    await town.leave(bob);
    await town.write(ann, 'one', 'two');
    await town.until(ann.node.pals.part(bob.id));
    await town.pass(1_000);
    expect(strandedAt(ann, bob, laptop)).toEqual([expect.stringMatching(/^parted 2 (bob|laptop)$/)]);
  });
});

describe('a message that reaches nobody is counted', () => {
  test('under a misspelt label', async () => {
    const town = await Friends.with('links');
    const [ann] = await town.star(['ann', 'bob']);
    await town.until(ann.app.configure({ tell: { label: 'famly' } }));
    await town.write(ann, 'one', 'two');
    expect([strandedAt(ann), printed.length, ann.app.status.unconfirmed]).toEqual([['no-reader 2'], 1, 0]);
  });

  test('with an outbox, whose cursor passes it', async () => {
    const town = await Friends.with('outboxes');
    const [ann] = await town.star(['ann', 'bob'], FAMILY);
    await town.write(ann, 'one');
    expect(strandedAt(ann)).toEqual(['no-reader 1']);
  });

  test('after the only friend has dropped the user, who hears of that friend once', async () => {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(['ann', 'bob']);
    await town.until(bob.node.pals.part(ann.id));
    await town.pass(5_000);
    for (const line of ['one', 'two']) await town.write(ann, line);
    expect(strandedAt(ann, bob)).toEqual(['not-mutual 1 bob', 'no-reader 1', 'no-reader 1']);
  });

  test('in an open network, once no new neighbour would get it', async () => {
    const town = await Friends.with('links');
    const [ann] = await town.star(['ann'], { hear: 'anybody', tell: 'anybody' });
    await town.write(ann, 'one');
    await town.pass(590_000);
    expect(strandedAt(ann)).toEqual([]);
    await town.pass(10_000);
    expect(strandedAt(ann)).toEqual(['no-reader 1']);
  });

  test('when its retention ends, although it can still arrive', async () => {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(['ann', 'bob']);
    await town.leave(bob);
    await town.write(ann, 'one');
    town.clock.advance(7 * DAY_MS - 60_000);
    await town.pass(1_000);
    expect(strandedAt(ann)).toEqual([]);
    await town.pass(60_000);
    await town.visit(bob);
    expect([strandedAt(ann), printed, bob.got]).toEqual([['overdue 1'], [], ['one']]);
  });

  test('when the full log pushes it out', async () => {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(['ann', 'bob']);
    await town.leave(bob);
    for (let burst = 0; burst < 17; burst += 1) await town.write(ann, ...Array<string>(1_000).fill('line'));
    const counts = strandedAt(ann).map((event) => Number(/^evicted (\d+)$/.exec(event)?.[1]));
    expect(counts.reduce((sum, count) => sum + count) + ann.app.status.unconfirmed).toBe(17_000);
  });

  test('at the close, with a line only if no dial has failed yet', async () => {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(['ann', 'bob']);
    await town.leave(bob);
    await town.write(ann, 'offline');
    await town.leave(ann);
    expect([strandedAt(ann), printed]).toEqual([['closed 1'], []]);

    await town.come(bob);
    await town.until(bob.app.close());
    await town.open(ann, () => {
      ann.chat.say('hasty');
      return ann.node.close();
    });
    expect([strandedAt(ann).at(-1), printed.length]).toEqual(['closed-unheard 2', 1]);
  });
});

describe('a correct program prints nothing', () => {
  test('a lone user gets one event', async () => {
    const town = await Friends.with('links');
    const [ann] = await town.star(['ann']);
    for (const line of ['one', 'two']) await town.write(ann, line);
    await town.leave(ann);
    expect([strandedAt(ann), printed]).toEqual([['alone 1'], []]);
  });

  test('a filter and `hops: 0` are choices', async () => {
    const town = await Friends.with('links');
    const outgoing = filter(({ data }) => data !== '/quit');
    const [ann, bob] = await town.star(['ann', 'bob'], { outgoing } as never);
    await town.write(ann, '/quit');
    await town.until(ann.app.publish('line', 'local', 0));
    await town.leave(ann);
    expect([strandedAt(ann), bob.got]).toEqual([[], []]);
  });

  test('`durable: false` gets one event', async () => {
    const town = await Friends.with('links');
    const [ann, bob] = await town.star(['ann', 'bob'], { durable: false } as never);
    await town.write(ann, 'heard');
    await town.leave(bob);
    for (const line of ['one', 'two']) await town.write(ann, line);
    expect([strandedAt(ann), printed]).toEqual([['not-durable 1'], []]);
  });
});
