/** Searches at all addresses of a peer, and simultaneous dials. */
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/random.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { until } from '../../support/until.ts';
import { bytes, closeLinks, Node, pair, settle, Time } from './link-nodes.ts';

afterEach(closeLinks);

describe('a search', () => {
  test('tries one address of a peer after another, and says who answered', async () => {
    const { ann, bob } = await pair();
    const other = '7'.repeat(64);
    ann.book.set(bob.id, ['memory://nowhere', 'nonsense', `memory://bob#${other}`, 'memory://bob']);
    expect(await ann.links.search(bob.id)).toEqual({ peer: bob.id, isForeign: false });
    expect(ann.events).toEqual([
      'dial failed memory://nowhere',
      'dial failed nonsense',
      `dial failed memory://bob#${other}`,
      'up memory://bob',
    ]);
    expect(ann.errors.map(({ code }) => code)).toEqual([
      'HEARSAY_UNREACHABLE',
      'HEARSAY_BAD_ADDRESS',
      'HEARSAY_HANDSHAKE_FAILED',
    ]);
  });

  test('whoever needs a peer that we are dialling already waits for that dial', async () => {
    const network = new MemoryNetwork();
    const transport = network.transport('ann');
    const dial = jest.spyOn(transport, 'dial');
    const [ann, bob] = [new Node(transport), new Node(network.transport('bob'))];
    await bob.links.listen('memory://bob');
    ann.book.set(bob.id, ['memory://bob']);
    void ann.links.search(bob.id);
    while (dial.mock.calls.length === 0) await Promise.resolve();
    expect(await ann.links.connect(`memory://bob#${bob.id}`, { vet: true })).toBe(bob.id);
    expect([dial.mock.calls.length, ann.events]).toEqual([1, ['up memory://bob']]);
  });

  test('ten callers that need a peer share one dial', async () => {
    const network = new MemoryNetwork();
    const transport = network.transport('ann');
    const dial = jest.spyOn(transport, 'dial');
    const [ann, bob] = [new Node(transport), new Node(network.transport('bob'))];
    await bob.links.listen('memory://bob');
    const callers = Array.from({ length: 10 }, () => ann.links.connect(`memory://bob#${bob.id}`));
    expect(new Set(await Promise.all(callers))).toEqual(new Set([bob.id]));
    expect(dial).toHaveBeenCalledTimes(1);
  });

  test('refuses another peer at the address', async () => {
    const { ann, bob } = await pair();
    const other = createIdentity().id;
    ann.book.set(other, ['memory://bob']);
    expect((await ann.links.search(other)).peer).toBeUndefined();
    expect([ann.events, ann.errors[0]?.value]).toEqual([['dial failed memory://bob'], 'wrong-peer']);
    await settle();
    expect(bob.events).toEqual(['refused lost from ann']);
  });

  test('finds whoever is at an address, and reports a name that leads nowhere', async () => {
    const { ann, bob } = await pair();
    expect(await ann.links.search('memory://bob')).toEqual({ peer: bob.id, isForeign: false });
    expect(await ann.links.search(`memory://elsewhere#${bob.id}`)).toEqual({ peer: bob.id, isForeign: false });
    expect(await ann.links.search('dnsaddr://nowhere.invalid')).toEqual({ peer: undefined, isForeign: false });
    await until(() => ann.events.includes('dial failed dnsaddr://nowhere.invalid'));
  });

  test('says if only something other than hearsay answers', async () => {
    const { ann, network } = await pair();
    await network.transport('mallory').listen('memory://garbage', (connection) => connection.send(new Uint8Array(500)));
    expect(await ann.links.search('memory://garbage')).toEqual({ peer: undefined, isForeign: true });
    expect(await ann.links.search('memory://nowhere')).toEqual({ peer: undefined, isForeign: false });
  });
});

describe('simultaneous dials', () => {
  test('200 pairs that dial each other at once get one link each, and every message arrives once, in order', async () => {
    new Time(); // Time stands still, so that no handshake times out on a slow machine.
    const random = seededRandom('dials');
    const inTurns = (turns: number, run: () => void): void =>
      void setImmediate(() => (turns === 0 ? run() : inTurns(turns - 1, run)));
    const network = new MemoryNetwork({ schedule: (run) => inTurns(random.below(8), run) });
    const pairs = await Promise.all(
      Array.from({ length: 200 }, async (_, i) => {
        const both = [0, 1].map((side) => new Node(network.transport(`${side}-${i}`)));
        await Promise.all(both.map((node, side) => node.links.listen(`memory://${side}-${i}`)));
        return both as [Node, Node];
      }),
    );
    const sent = new Map<Node, number>();
    const talk = (from: Node, to: Node): void => {
      const count = sent.get(from) ?? 0;
      if (from.links.send(to.id, bytes(count))) sent.set(from, count + 1);
    };
    const dialled = pairs.map(([a, b], i) => {
      a.onUp = () => talk(a, b);
      b.onUp = () => talk(b, a);
      return Promise.all([a.links.connect(`memory://1-${i}`), b.links.connect(`memory://0-${i}`)]);
    });
    for (let turn = 0; turn < 60; turn += 1) {
      for (const [a, b] of pairs) {
        talk(a, b);
        talk(b, a);
      }
      await settle(1);
    }
    await Promise.all(dialled);
    await settle(100);
    for (const [a, b] of pairs) {
      // Both agree on who dialled the remaining connection.
      expect(a.links.isDialled(b.id)).not.toBe(b.links.isDialled(a.id));
      for (const [from, to] of [
        [a, b],
        [b, a],
      ] as const) {
        expect(to.events).toEqual([expect.stringMatching(/^up /)]);
        expect(to.messages.map(([value]) => value)).toEqual(Array.from({ length: sent.get(from) ?? 0 }, (_, i) => i));
      }
    }
    // There was only one connection: after a cut nothing remains.
    pairs.forEach((_, i) => network.cut(`0-${i}`, `1-${i}`));
    await settle(100);
    for (const node of pairs.flat()) expect(node.events).toEqual([expect.stringMatching(/^up /), 'down lost']);
  });
});
