/** Links over real sockets. */
import { afterEach, describe, expect, test } from '@jest/globals';
import { wsTransport } from '../../../src/transport/ws/ws.ts';
import { until } from '../../support/until.ts';
import { bytes, closeLinks, errorOf, Node, type Plan } from './link-nodes.ts';

afterEach(closeLinks);

describe('over WebSockets', () => {
  const sockets = (): string[] => process.getActiveResourcesInfo().filter((resource) => resource.startsWith('TCP'));
  /** Sockets that other test files left open in this process. */
  const atStart = sockets().length;

  async function wsPair(ann: Plan = {}, bob: Plan = {}): Promise<{ ann: Node; bob: Node; address: string }> {
    const nodes = { ann: new Node(wsTransport(), ann), bob: new Node(wsTransport(), bob) };
    return { ...nodes, address: await nodes.bob.links.listen('ws://127.0.0.1:0') };
  }

  test('a link over WebSockets carries messages of all sizes, and ends with a goodbye', async () => {
    const { ann, bob, address } = await wsPair();
    expect(await ann.links.connect(address)).toBe(bob.id);
    const sizes = [0, 1, 16_384, 16_385, 65_519, 200_000, 1024 * 1024];
    for (const size of sizes) ann.links.send(bob.id, new Uint8Array(size).fill(size));
    await until(() => bob.messages.length === sizes.length);
    expect(bob.messages.map(({ length }) => length)).toEqual(sizes);
    expect(bob.events).toEqual(['up from 127.0.0.1']);
    await ann.links.close();
    await until(() => bob.events.includes('down closing'));
  });

  test('a different password fails at both ends', async () => {
    const { ann, bob, address } = await wsPair(
      { networkKey: new Uint8Array(32).fill(1) },
      { networkKey: new Uint8Array(32).fill(2) },
    );
    expect(await errorOf(ann.links.connect(address))).toMatchObject({
      code: 'HEARSAY_HANDSHAKE_FAILED',
      value: 'wrong-key',
    });
    await until(() => bob.events.includes('refused wrong-key from 127.0.0.1'));
  });

  test('if both sides dial at once, one link remains and every message arrives', async () => {
    const { ann, bob, address } = await wsPair();
    const back = await ann.links.listen('ws://127.0.0.1:0');
    ann.onUp = () => void ann.links.send(bob.id, bytes(1));
    bob.onUp = () => void bob.links.send(ann.id, bytes(2));
    await Promise.all([ann.links.connect(address), bob.links.connect(back)]);
    await until(() => ann.messages.length === 1 && bob.messages.length === 1);
    expect([ann.events.length, bob.events.length]).toEqual([1, 1]);
  });

  test('a peer that restarts is found again', async () => {
    const { ann, bob, address } = await wsPair();
    ann.book.set(bob.id, [address]);
    await ann.links.search(bob.id);
    await bob.links.close();
    await until(() => !ann.links.isUp(bob.id));
    const restarted = new Node(wsTransport(), { identity: bob.identity });
    await restarted.links.listen(address);
    await ann.links.search(bob.id);
    await until(() => ann.links.isUp(bob.id) && restarted.links.isUp(ann.id));
    expect(ann.events.filter((what) => !what.startsWith('dial failed'))).toEqual([
      `up ${address}`,
      'down closing',
      `up ${address}`,
    ]);
  });

  test('close leaves no socket open', async () => {
    await until(() => sockets().length <= atStart); // Those of earlier tests.
    const { ann, bob, address } = await wsPair();
    await ann.links.connect(address);
    expect(sockets().length).toBeGreaterThan(atStart);
    await Promise.all([ann.links.close(), bob.links.close()]);
    await until(() => sockets().length <= atStart);
  });
});
