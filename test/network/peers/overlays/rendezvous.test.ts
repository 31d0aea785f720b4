/** Members of a topic who only know a node that is not in it. */
import { describe, expect, test } from '@jest/globals';
import type { PeerId } from '../../../../src/base/ids.ts';
import { Rendezvous } from '../../../../src/network/peers/overlays/rendezvous.ts';
import { contactOf, peerOf } from '../../hyparview/peers.ts';
import { ManualClock } from '../../../support/clock.ts';
import { befriend } from '../../../support/nodes.ts';
import { gossiping, LINES, OpenTopic } from '../../../support/open-topic.ts';

const HOST = peerOf(100);

describe('members of a topic who know the same node, which is not in it', () => {
  test('they find each other', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const at = { bootstrap: hub.addresses };
    const [ann, bob] = [await topic.add({}, at), await topic.add({}, at)];
    const cat = await topic.network.node('n9', { clock: topic.clock, ...at });
    const atCat: string[] = [];
    cat.events$.subscribe(({ type }) => atCat.push(type));
    await cat.run('other', gossiping());
    await topic.pass(10);
    expect([[...ann.neighbors], [...bob.neighbors]]).toEqual([[bob.id], [ann.id]]);
    expect(atCat).toContain('link-up');
    expect(atCat).not.toContain('neighbor-up');
  });

  test('they do not if they only want friends, or only dial those whom their users named', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const at = { bootstrap: hub.addresses };
    const ann = await topic.add({}, { ...at, discover: false });
    const bob = await topic.add({}, { ...at, discover: false });
    const cat = await topic.add({ hear: 'mutuals', tell: 'mutuals' }, at);
    await topic.pass(10);
    expect([ann, bob, cat].map(({ neighbors }) => neighbors.size)).toEqual([0, 0, 0]);
  });

  test('a pal in common introduces them, too, but no stranger to them', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const [ann, bob] = [await topic.add({}, { bootstrap: [] }), await topic.add({}, { bootstrap: [] })];
    const eve = await topic.add({}, { bootstrap: hub.addresses });
    for (const { node } of [ann, bob]) await befriend(hub, node);
    await topic.pass(10);
    expect([...ann.neighbors]).toEqual([bob.id]);
    expect(eve.events.filter(({ type }) => type === 'link-up')).toHaveLength(1);
  });

  test('a node that opens the topic itself asks at once those whom it declined', async () => {
    const topic = new OpenTopic();
    const hub = await topic.network.node('hub', { clock: topic.clock });
    const ann = await topic.add({}, { bootstrap: hub.addresses });
    await topic.pass(5);
    await hub.run(LINES, gossiping());
    await topic.quiet();
    expect([...ann.neighbors]).toEqual([hub.id]);
  });
});

/** Our own side, with one host. */
function searchers(): { strangers: Rendezvous; clock: ManualClock; met: PeerId[]; asked: PeerId[] } {
  const [clock, met, asked] = [new ManualClock(), [] as PeerId[], [] as PeerId[]];
  const strangers = new Rendezvous({
    clock,
    isSeeking: () => true,
    hosts: () => [HOST],
    isTarget: () => false,
    recordOf: () => undefined,
    send: (peer, named) => void (named === undefined && asked.push(peer)),
    meet: ({ peer }) => met.push(peer),
  });
  return { strangers, clock, met, asked };
}

describe('a search for strangers', () => {
  test('a host is asked once for several topics that open together, and again for a later one', () => {
    const { strangers, clock, asked } = searchers();
    for (let i = 0; i < 3; i += 1) strangers.seekAnew();
    clock.advance(1_000);
    strangers.linkUp();
    clock.advance(1_000);
    expect(asked).toEqual([HOST]);
    strangers.seekAnew();
    clock.advance(1_000);
    expect(asked).toEqual([HOST, HOST]);
  });

  test('a host may still answer when another topic opens', () => {
    const { strangers, clock, met } = searchers();
    strangers.seekAnew();
    clock.advance(1_000);
    strangers.seekAnew();
    expect(strangers.told(HOST, [contactOf(1)])).toBe(undefined);
    clock.advance(1_000);
    expect(met).toEqual([peerOf(1)]);
  });

  test('we try nobody whom an unasked peer names', () => {
    const { strangers, clock, met } = searchers();
    expect(strangers.told(HOST, [contactOf(1)])).toBe('unasked-strangers');
    clock.advance(10_000);
    expect([met, strangers.introduces(HOST)]).toEqual([[], false]);
  });

  // test/rules.md#introductions
  test('strangers are tried one after another, and at most 64 wait', () => {
    const { strangers, clock, met } = searchers();
    strangers.seekAnew();
    clock.advance(1_000);
    const named = (from: number): number[] => Array.from({ length: 8 }, (_, n) => from + n);
    const ignored = Array.from({ length: 9 }, (_, n) => strangers.told(HOST, named(8 * n).map(contactOf)));
    expect(ignored).toEqual([...Array(8).fill(undefined), 'too-many-strangers']);
    clock.advance(500);
    expect(met).toEqual([0, 1].map(peerOf));
    clock.advance(60_000);
    expect(met).toHaveLength(64);
    strangers.close();
    expect(clock.timers).toBe(0);
  });
});
