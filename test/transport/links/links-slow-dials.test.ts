/** Dials over slow lines, on a clock that the test moves. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { MemoryNetwork } from '../../../src/transport/memory-transport.ts';
import { unlessAborted, type DialStep, type Transport } from '../../../src/transport/transport.ts';
import { closeLinks, Node, Time } from './link-nodes.ts';

afterEach(closeLinks);

type Step = readonly [report: DialStep | undefined, ms: number];

/** Each dial takes the steps of its address, and then reaches Bob. */
async function slowPair(steps: Readonly<Record<string, readonly Step[]>>, oneWayMs = 0) {
  const time = new Time();
  const network = new MemoryNetwork({ schedule: (run) => void setTimeout(run, oneWayMs) });
  const inner = network.transport('ann');
  const reached: string[] = [];
  const dial: Transport['dial'] = async (address, signal, _admits, onStep) => {
    for (const [report, ms] of steps[address] ?? []) {
      if (report !== undefined) onStep?.(report);
      await unlessAborted(new Promise((done) => setTimeout(done, ms)), address, signal);
    }
    reached.push(address);
    return inner.dial('memory://bob', signal);
  };
  const [ann, bob] = [new Node({ ...inner, dial }), new Node(network.transport('bob'))];
  await bob.links.listen('memory://bob');
  ann.book.set(bob.id, Object.keys(steps));
  void ann.links.search(bob.id);
  /** Closing needs the moving clock. */
  const close = (): Promise<unknown> => Promise.all([ann.links.close(), bob.links.close(), time.pass(4_000)]);
  return { time, ann, bob, reached, close };
}

describe('a dial', () => {
  const connecting: Step = ['connecting', 4_000];

  test.each<[string, readonly Step[], number]>([
    ['steps of 4 s each', [connecting, connecting, connecting], 0],
    ['a lookup of 12 s', [['resolving', 12_000], connecting], 0],
    ['4 s for the socket, and 3 s for the handshake', [[undefined, 4_000]], 700],
  ])('succeeds with %s', async (_, steps, oneWayMs) => {
    const { time, ann, close } = await slowPair({ 'memory://slow': steps }, oneWayMs);
    await time.pass(17_000);
    expect(ann.events).toEqual(['up memory://slow']);
    await close();
  });

  test.each<[string, number, readonly Step[]]>([
    ['without any step', 5_000, [[undefined, 60_000]]],
    ['in a step that does not end', 9_000, [connecting, ['connecting', 60_000]]],
    ['in a lookup that does not end', 20_000, [['resolving', 60_000]]],
    ['with ever more steps', 20_000, Array.from({ length: 9 }, () => connecting)],
  ])('%s fails after %d ms', async (_, ms, steps) => {
    const { time, ann, close } = await slowPair({ 'memory://slow': steps });
    await time.pass(ms - 200);
    expect(ann.events).toEqual([]);
    await time.pass(400);
    expect(ann.events).toEqual(['dial failed memory://slow']);
    await close();
  });
});

describe('once an address has answered', () => {
  const RELAYED = `memory://relay/to/${'a'.repeat(32)}`;

  test.each([
    ['memory://slow', 'memory://fast', false],
    [RELAYED, 'memory://fast', false],
    ['memory://slow', RELAYED, true],
  ])('the dial of %s, which %s has overtaken, goes on: %s', async (slow, fast, goesOn) => {
    const { time, ann, bob, reached, close } = await slowPair({ [slow]: [[undefined, 2_000]], [fast]: [] });
    await time.pass(4_000);
    expect([reached, ann.events]).toEqual([goesOn ? [fast, slow] : [fast], [`up ${fast}`]]);
    expect(ann.links.isRelayed(bob.id)).toBe(false);
    await close();
  });
});
