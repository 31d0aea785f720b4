/** Messages and events of links, and the checks that the other end is alive and reads. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { until } from '../../support/until.ts';
import { bytes, closeLinks, pair, settle, Time } from './link-nodes.ts';

afterEach(closeLinks);

describe('a node that probes on send', () => {
  async function linked(): Promise<Awaited<ReturnType<typeof pair>> & { time: Time }> {
    const time = new Time();
    const nodes = await pair({ probesOnSend: true });
    await nodes.ann.links.connect('memory://bob');
    return { ...nodes, time };
  }

  test('keeps its link to a peer that reads, and sends no message back', async () => {
    const { ann, bob, time } = await linked();
    for (let i = 0; i < 3; i += 1) {
      ann.links.send(bob.id, bytes(i));
      await time.pass(7_000, 500);
    }
    expect([ann.events, bob.messages.length]).toEqual([['up memory://bob'], 3]);
  });

  test.each([
    { before: 1, lastsMs: 5_000 },
    { before: 64_000, lastsMs: 9_000 },
    { before: 1_000_000, lastsMs: 15_000 },
  ])('ends a silent link after $lastsMs ms if $before bytes may still be on their way', async ({ before, lastsMs }) => {
    const { ann, bob, network, time } = await linked();
    ann.links.send(bob.id, new Uint8Array(before));
    await until(() => bob.messages.length === 1);
    await time.pass(100);
    network.stall('bob');
    for (const ms of [lastsMs - 1_000, 750]) {
      ann.links.send(bob.id, bytes(1));
      await time.pass(ms, 250);
    }
    expect(ann.events).toEqual(['up memory://bob']);
    await time.pass(500, 250);
    expect(ann.events).toEqual(['up memory://bob', 'down silent']);
  });
});

describe('liveness', () => {
  test('a peer that stops reading counts as silent, and its link ends', async () => {
    const time = new Time();
    // Bob hears nothing either, so he must be more patient than Ann.
    const { ann, bob, network } = await pair({}, { limits: { heartbeatMs: 600_000 } });
    await ann.links.connect('memory://bob');
    await time.pass(60_000, 1250);
    expect([ann.events, bob.events]).toEqual([['up memory://bob'], ['up from ann']]);
    network.stall('bob');
    // A ping may already be on its way, or come after heartbeatMs and a quarter more.
    await time.pass(12_500, 1250);
    expect(ann.events).toEqual(['up memory://bob']);
    await time.pass(22_500, 1250);
    expect(ann.events).toEqual(['up memory://bob', 'down silent']);
  });

  test('a blocked event loop does not make the peer look silent', async () => {
    const time = new Time();
    const { ann, bob, network } = await pair({}, { limits: { heartbeatMs: 600_000 } });
    await ann.links.connect('memory://bob');
    network.stall('bob');
    await time.pass(17_500, 1250); // A ping is on its way.
    network.unstall('bob');
    time.hang(20_000); // The answer was due within this time.
    await settle();
    await time.pass(60_000, 1250);
    expect([ann.events, bob.events]).toEqual([['up memory://bob'], ['up from ann']]);
  });

  test('a congested link reports once that it has drained', async () => {
    const time = new Time();
    const { ann, bob, network } = await pair();
    await ann.links.connect('memory://bob');
    network.stall('bob');
    ann.links.send(bob.id, new Uint8Array(1024 * 1024 - 1000));
    expect(ann.links.congested(bob.id)).toBe(false);
    ann.links.send(bob.id, new Uint8Array(1000));
    expect(ann.links.congested(bob.id)).toBe(true);
    await time.pass(1000);
    expect(ann.events).toEqual(['up memory://bob']);
    network.unstall('bob');
    await settle();
    expect(ann.links.congested(bob.id)).toBe(false);
    await time.pass(20, 20);
    expect(ann.events).toEqual(['up memory://bob', 'drained']);
    expect(bob.messages.map(({ length }) => length)).toEqual([1024 * 1024 - 1000, 1000]);
  });

  test('a slow reader loses its link after stalledMs with more than maxStalledBytes', async () => {
    const time = new Time();
    const { ann, bob, network } = await pair();
    await ann.links.connect('memory://bob');
    network.stall('bob');
    for (let i = 0; i < 5; i += 1) ann.links.send(bob.id, new Uint8Array(1024 * 1024));
    await time.pass(9_900, 100);
    expect(ann.events).toEqual(['up memory://bob']);
    await time.pass(200, 100);
    expect(ann.events).toEqual(['up memory://bob', 'down stalled']);
    expect(ann.links.send(bob.id, bytes(1))).toBe(false);
  });

  test('a reader with four times maxStalledBytes loses its link at once, but onDown waits for the call to return', async () => {
    const { ann, bob, network } = await pair();
    await ann.links.connect('memory://bob');
    network.stall('bob');
    for (let i = 0; i < 17; i += 1) ann.links.send(bob.id, new Uint8Array(1024 * 1024));
    expect([ann.links.isUp(bob.id), ann.events]).toEqual([false, ['up memory://bob']]);
    await settle();
    expect(ann.events).toEqual(['up memory://bob', 'down stalled']);
  });
});

describe('sending', () => {
  test('send returns false without a link, and throws for a message that is too long', async () => {
    const { ann, bob } = await pair();
    expect(ann.links.send(bob.id, bytes(1))).toBe(false);
    expect(ann.links.congested(bob.id)).toBe(false);
    await ann.links.connect('memory://bob');
    const most = 1024 * 1024 + 4096;
    expect(() => ann.links.send(bob.id, new Uint8Array(most + 1))).toThrow(
      expect.objectContaining({ code: 'HEARSAY_TOO_LARGE', value: most + 1 }),
    );
    expect(ann.links.send(bob.id, new Uint8Array(most))).toBe(true);
    await until(() => bob.messages.length === 1);
  });
});

describe('events', () => {
  test('events never arrive from within a call, not even one that an event handler makes', async () => {
    const { ann, bob } = await pair();
    await ann.links.connect('memory://bob');
    let within = false;
    const during: number[] = [];
    bob.onMessage = (peer) => {
      within = true;
      const before = bob.events.length;
      bob.links.disconnect(peer, 'parted');
      during.push(bob.events.length - before);
      within = false;
    };
    bob.onUp = () => expect(within).toBe(false);
    ann.links.send(bob.id, bytes(1));
    ann.links.send(bob.id, bytes(2));
    await settle();
    expect(during).toEqual([0]);
    expect(bob.events).toEqual(['up from ann', 'down parted']);
    expect(ann.events).toEqual(['up memory://bob', 'down parted']);
  });

  test('disconnect delivers the messages sent before it', async () => {
    const { ann, bob } = await pair();
    await ann.links.connect('memory://bob');
    ann.links.send(bob.id, bytes(1));
    ann.links.disconnect(bob.id, 'parted');
    expect(ann.links.send(bob.id, bytes(2))).toBe(false);
    await settle();
    expect(bob.messages).toEqual([bytes(1)]);
  });
});
