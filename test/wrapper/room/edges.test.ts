import { afterEach, expect, test } from '@jest/globals';
import { MemoryLevel } from 'memory-level';
import { dataIn, encodePayload } from '../../../src/marks/payload-cbor-codec.ts';
import { MEMBERS_PATH } from '../../../src/marks/reserved-paths.ts';
import { encodeRumor } from '../../../src/marks/rumor-format.ts';
import { newRemains } from '../../support/core-nodes.ts';
import { HostilePeer } from '../../support/hostile-peer.ts';
import { Venue, type Guest } from './guests.ts';

const peers: HostilePeer[] = [];
afterEach(() => Promise.all(peers.splice(0).map((peer) => peer.close())));

async function peerAt(venue: Venue, address: string, host?: string): Promise<HostilePeer> {
  const peer = new HostilePeer(venue.network.memory.transport(host), address);
  peers.push(peer);
  await peer.connect();
  return peer;
}

/** Ann, and a peer whose records she has subscribed to. */
async function withSource() {
  const venue = new Venue();
  const ann = await venue.enter('ann', { node: { listen: 'memory://ann', bootstrap: [] } });
  const peer = await peerAt(venue, ann.node.addresses[0]!);
  peer.hey();
  const watched = async (): Promise<number> => {
    const { sub } = await peer.next('Watch', ({ path }) => path.startsWith(MEMBERS_PATH));
    peer.send({ type: 'WatchAck', sub, refused: '' });
    return sub;
  };
  const send = (sub: number, data: unknown): void =>
    peer.send({ type: 'Fact', sub, mark: 'members', payload: encodePayload(data) });
  return { venue, ann, peer, watched, send, sub: await watched() };
}

test.each([
  ['203.0.113.5', false],
  ['192.168.1.9', true],
])(
  'the records that a reader at %s gets have the private address of a member behind its neighbour: %s',
  async (host, has) => {
    const venue = new Venue();
    const hub = await venue.enter('192.168.1.1', { node: { listen: 'memory://hub.example', bootstrap: [] } });
    const listen = ['memory://ann.example', 'memory://192.168.1.7'];
    await venue.enter('192.168.1.7', { node: { listen, bootstrap: ['memory://hub.example'] } });
    await venue.pass(2_000);
    const reader = await peerAt(venue, hub.node.addresses[0]!, host);
    reader.send({ type: 'Watch', sub: 1, topic: reader.topic('room'), path: `${MEMBERS_PATH}/${reader.id}` });
    const [, records] = dataIn((await reader.next('Fact')).payload) as [number, unknown[][]];
    const text = records
      .flat()
      .map((item) => (item instanceof Uint8Array ? Buffer.from(item).toString() : ''))
      .join();
    expect([text.includes('ann.example'), text.includes('memory://192.168.1.7')]).toEqual([true, has]);
  },
);

test("nobody can watch another's path, or a room's records before `tell` admits them", async () => {
  const { ann, peer } = await withSource();
  const refusalOf = async (sub: number, id: string): Promise<string> => {
    peer.send({ type: 'Watch', sub, topic: peer.topic('room'), path: `${MEMBERS_PATH}/${id}` });
    return (await peer.next('WatchAck', (ack) => ack.sub === sub)).refused;
  };
  expect(await refusalOf(1, ann.id)).toBe('forbidden');
  await ann.app.configure({ tell: 'mutuals' });
  expect(await refusalOf(2, peer.id)).toBe('forbidden');
});

test("a member subscribes anew after a gap in the facts, and after an overflow's kick", async () => {
  const { peer, watched, send, sub } = await withSource();
  for (const number of [0, 2]) send(sub, [number, []]);
  const second = await watched();
  peer.send({ type: 'Kick', sub: second, reason: 'slow-reader' });
  expect(new Set([sub, second, await watched()]).size).toBe(3);
});

test('a forged record is reported, and rubbish harms nothing', async () => {
  const { venue, ann, peer, send, sub } = await withSource();
  send(sub, [0, [null, [1, 2], [ann.id, 7, 0, 0]]]);
  send(sub, [1, [['ab'.repeat(32), 1, 1, 1, encodePayload({ name: 'ghost' }), new Uint8Array(64)]]]);
  for (const mark of ['gossip-line', 'gossip-ask', 'gossip-answer', 'gossip-present', 'gossip-question'])
    for (const data of [null, [], [1, null, 'text'], new Uint8Array(3), { value: { name: 'ghost' } }])
      peer.poke('room', mark, data);
  await peer.heard();
  await venue.pass(1_000);
  expect([ann.names(), ann.told('failed'), ann.told('bad-rumor')]).toEqual([
    'ann',
    [],
    expect.arrayContaining(['forged-member']),
  ]);
});

test('a member cannot send an event without `audience` as a private line', async () => {
  const venue = new Venue();
  const events = { line: String, whisper: String, price: String };
  const ann: Guest = await venue.enter('ann', { node: { listen: 'memory://ann' }, app: { events: events as never } });
  const peer = await peerAt(venue, ann.node.addresses[0]!);
  const { bytes } = encodeRumor('line', encodePayload([new Uint8Array(16), 'for your eyes']));
  peer.poke('room', 'gossip-line', [1, null, bytes]);
  expect([(await peer.next('PokeAck')).refused, ann.lines]).toEqual(['not-accepted', []]);
});

test('a member whose app restarts after a failed write stays listed, and the line whose call has rejected never leaves', async () => {
  let isFull = false;
  const store = new MemoryLevel() as MemoryLevel & { _batch(...given: unknown[]): Promise<void> };
  const write = store._batch.bind(store);
  store._batch = (...given) => (isFull ? Promise.reject(new Error('No space left on device')) : write(...given));
  const venue = new Venue();
  const [ann, bob] = [await venue.enter('ann', { remains: { ...newRemains('ann'), store } }), await venue.enter('bob')];
  await venue.pass(2_000);
  isFull = true;
  await expect(ann.whisper(bob, 'undone')).rejects.toMatchObject({ code: 'HEARSAY_STORE_FAILED' });
  isFull = false;
  await venue.pass(20_000);
  await ann.whisper(bob, 'written');
  await venue.pass(1_000);
  expect([ann.names(), bob.names(), bob.whispers]).toEqual(['ann bob', 'ann bob', ['written']]);
});
