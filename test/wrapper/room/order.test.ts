import { describe, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { OpenRoom, type Member } from './open-room.ts';

async function reader(durable = true, waits = true) {
  const room = new OpenRoom();
  const cat = await room.enter('cat', { sharing: { durable }, waits });
  return { room, cat, bob: await room.neighbourOf(cat) };
}

/** The disk as a crash would leave it now. */
async function crashed({ node: { remains } }: Member) {
  const store = new MemoryLevel<Uint8Array, Uint8Array>({ keyEncoding: 'view', valueEncoding: 'view' });
  const entries = await (remains.store as typeof store).iterator({ keyEncoding: 'view', valueEncoding: 'view' }).all();
  await store.batch(entries.map(([key, value]) => ({ type: 'put', key, value })));
  return { ...remains, store: store as never, listen: `${remains.listen}-again` };
}

describe.each([true, false])('with `durable: %s`', (durable) => {
  test('an event waits for an earlier one of its author, and holds up no other author', async () => {
    const { room, cat, bob } = await reader(durable);
    await bob.bring('a1', 'a4', 'a3', 'b1');
    await room.pass(1_999);
    expect(cat.got).toEqual(['a1', 'b1']);
    await bob.bring('a2');
    expect([cat.got, cat.events]).toEqual([['a1', 'b1', 'a2', 'a3', 'a4'], []]);
  });

  test('after two seconds the gap is skipped, and its event is handed back as `superseded`', async () => {
    const { room, cat, bob } = await reader(durable);
    await bob.bring('a1', 'a3');
    await room.pass(2_000);
    expect(cat.got).toEqual(['a1', 'a3']);
    // A stalled link adds nothing to the age, so the event looks younger than its successor.
    await room.pass(8_000);
    await bob.bring('a2', 'a4');
    expect(cat.got).toEqual(['a1', 'a3', 'a4']);
    const detail = { mark: 'line', data: 'a2' };
    expect(cat.events).toMatchObject([{ name: 'missed', value: 'superseded', count: 1, peer: bob.id, detail }]);
  });

  test('`node.close()` delivers the waiting events, without waiting for the gap', async () => {
    const { room, cat, bob } = await reader(durable, false);
    await bob.bring('a1', 'a4', 'a3');
    const closing = cat.node.close();
    await room.pass(0);
    expect([cat.got, cat.events]).toEqual([['a1', 'a3', 'a4'], []]);
    await Promise.all([closing, cat.close()]);
  });

  test('a failed write neither loses a waiting event nor repeats one that went ahead', async () => {
    const { room, cat, bob } = await reader(durable);
    await bob.bring('a1', 'a3', 'b1');
    const store = cat.node.remains.store as unknown as { batch: unknown };
    const { batch } = store;
    store.batch = () => Promise.reject(new Error('disk full'));
    await expect(cat.app.configure({ hops: 14 })).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
    store.batch = batch;
    await room.pass(4_000);
    expect(cat.got).toEqual(['a1', 'b1', 'a3']);
  });

  test('a block drops a waiting event at its turn', async () => {
    const { room, cat, bob } = await reader(durable);
    await bob.bring('a1', 'a3');
    await cat.node.pals.block(bob.id);
    await room.pass(2_000);
    expect([cat.got, cat.events.map(({ value }) => value)]).toEqual([['a1'], ['blocked']]);
  });
});

test('a waiting event survives a crash, and the newest place of its author does too', async () => {
  const { room, cat, bob } = await reader();
  await bob.bring('a1', 'a4', 'a3', 'b2', 'b1');
  const remains = await crashed(cat);
  await cat.close();
  const again = await room.enter('cat', { remains });
  await room.pass(2_000);
  expect(again.got).toEqual(['a3', 'a4']);
  const third = await room.enter('cat', { remains: await crashed(again) });
  await (await room.neighbourOf(third)).bring('a2', 'a5');
  expect([third.got, third.events.map(({ value }) => value)]).toEqual([['a5'], ['superseded']]);
});

test('`app.close()` counts the waiting events that nothing stores', async () => {
  const { cat, bob } = await reader(false);
  await bob.bring('a1', 'a3', 'a4');
  await cat.app.close();
  expect(cat.events).toMatchObject([{ name: 'lagged', value: 'gap-at-close', count: 2 }]);
});

test('a newcomer waits for an earlier event only if that is recent', async () => {
  const { room, cat, bob } = await reader();
  await bob.bring({ text: 'a7', pauseMs: 610_000 }, { text: 'b7', pauseMs: 500_000 });
  expect(cat.got).toEqual(['a7']);
  await room.pass(2_000);
  expect(cat.got).toEqual(['a7', 'b7']);
});

test('a newcomer reads the past in the order of the conversation, although one author has a gap', async () => {
  const { room, cat, bob } = await reader();
  await bob.bring(...['a7', 'b1', 'a8', 'b2'].map((text) => ({ text, ageMs: 5_000 })), 'c1');
  expect(cat.got).toEqual(['c1']);
  await room.pass(2_000);
  expect(cat.got).toEqual(['c1', 'a7', 'b1', 'a8', 'b2']);
});

test('an event that this version of the app does not know leaves no gap', async () => {
  const { cat, bob } = await reader();
  await bob.bring('a1', { text: 'a2', mark: 'later' }, 'a3');
  expect(cat.got).toEqual(['a1', 'a3']);
});

test('a late event that a friend brings is delivered', async () => {
  const { room, cat, bob } = await reader();
  await cat.node.pals.meet(bob.id);
  await bob.bring('a1', 'a3');
  await room.pass(2_000);
  await bob.bring('a2');
  expect([cat.got, cat.events]).toEqual([['a1', 'a3', 'a2'], []]);
});

describe('`history: false`', () => {
  test('hides the past of that event alone, and leaves no gap', async () => {
    const { cat, bob } = await reader();
    await bob.bring(
      { text: 'a1', ageMs: 900 },
      { text: 'a2', mark: 'cursor', ageMs: 900 },
      { text: 'a3', mark: 'cursor' },
    );
    expect([cat.got, cat.events]).toEqual([['a1', 'a3'], []]);
  });

  test("is not fooled by one neighbour's false age", async () => {
    const { room, cat, bob } = await reader();
    await room.pass(31_000);
    const dan = await room.neighbourOf(cat);
    await dan.bring({ text: 'a1', mark: 'cursor', ageMs: 100_000 });
    await bob.bring({ text: 'a1', mark: 'cursor' });
    expect([...cat.ages]).toEqual([['a1', 0]]);
  });
});
