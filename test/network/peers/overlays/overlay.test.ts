import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { PeerId } from '../../../../src/index.ts';
import { encodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import type { OverlayMessage } from '../../../../src/network/hyparview/messages.ts';
import { readAddressRecord } from '../../../../src/network/peers/addresses/address-record.ts';
import { checkedOverlay, decodeOverlay, encodeOverlay } from '../../../../src/network/peers/overlays/overlay-codec.ts';
import { HostilePeer } from '../../../support/hostile-peer.ts';
import { befriend, next } from '../../../support/nodes.ts';
import { LINES, OpenTopic, type Member } from '../../../support/open-topic.ts';

const others = (members: readonly Member[], one: Member): PeerId[] =>
  members
    .filter((each) => each !== one)
    .map(({ id }) => id)
    .sort();
const sorted = (peers: Iterable<PeerId>): PeerId[] => [...peers].sort();

/** Says a line. @returns the nodes that heard it */
async function say(topic: OpenTopic, from: Member, line: string): Promise<readonly string[]> {
  await from.app.poke('say', line);
  await topic.quiet(600);
  return topic.members.filter((each) => each.heard.includes(line)).map(({ name }) => name);
}

async function topicOf(count: number): Promise<{ topic: OpenTopic; members: readonly Member[] }> {
  const topic = new OpenTopic();
  for (let i = 0; i < count; i += 1) await topic.add();
  await topic.pass(10);
  return { topic, members: topic.members };
}

describe('membership', () => {
  test('three nodes that start with one address become neighbours and hear each other', async () => {
    const { topic, members } = await topicOf(3);
    for (const one of members) expect(sorted(one.neighbors)).toEqual(others(members, one));
    expect(await say(topic, members[1] as Member, 'hello')).toEqual(['n0', 'n2']);
  });

  test('a node whose `hear` and `tell` allow pals only stays out of the overlay', async () => {
    const topic = new OpenTopic();
    const [ann, bob] = [await topic.add(), await topic.add({ hear: 'mutuals', tell: 'targets' })];
    await topic.pass(10);
    expect([ann.neighbors.size, bob.neighbors.size]).toEqual([0, 0]);
    expect(await say(topic, ann, 'to nobody')).toEqual([]);
  });

  test('a node that hears anybody but tells only pals hears its neighbours, and they do not hear it', async () => {
    const topic = new OpenTopic();
    const [ann, , cat] = [await topic.add(), await topic.add(), await topic.add({ tell: 'mutuals' })];
    await topic.pass(10);
    expect(cat.neighbors.size).toBe(2);
    expect(await say(topic, ann, 'to all')).toEqual(['n1', 'n2']);
    expect(await say(topic, cat, 'to pals')).toEqual([]);
  });

  test('a node that tells anybody but hears only pals is heard by its neighbours, and does not hear them', async () => {
    const topic = new OpenTopic();
    const [ann, , cat] = [await topic.add(), await topic.add(), await topic.add({ hear: 'mutuals' })];
    await topic.pass(10);
    expect(await say(topic, ann, 'to all')).toEqual(['n1']);
    expect(await say(topic, cat, 'from afar')).toEqual(['n0', 'n1']);
  });

  test('changing the config joins the overlay, and changing it back leaves with a goodbye', async () => {
    const topic = new OpenTopic();
    const [ann, bob] = [await topic.add(), await topic.add({ hear: 'mutuals', tell: 'mutuals' })];
    await topic.pass(5);
    expect(ann.neighbors.size).toBe(0);
    await bob.app.poke('config', { hear: 'anybody', tell: 'anybody' });
    await topic.pass(10);
    expect(sorted(ann.neighbors)).toEqual([bob.id]);
    expect(await say(topic, bob, 'here I am')).toEqual(['n0']);
    await bob.app.poke('config', { hear: 'mutuals', tell: 'mutuals' });
    await topic.quiet(400);
    expect(ann.neighbors.size).toBe(0);
    expect(ann.events).toContainEqual({ type: 'neighbor-down', topic: LINES, peer: bob.id, reason: 'left' });
    expect(bob.events).toContainEqual({ type: 'neighbor-down', topic: LINES, peer: ann.id, reason: 'leaving' });
    expect(await say(topic, ann, 'to nobody')).toEqual([]);
  });

  test('stopping an agent or closing a node says goodbye to its neighbours', async () => {
    const { topic, members } = await topicOf(3);
    const [ann, bob, cat] = members as [Member, Member, Member];
    await bob.app.close();
    await cat.node.close();
    await topic.quiet(400);
    for (const peer of [bob.id, cat.id])
      expect(ann.events).toContainEqual({ type: 'neighbor-down', topic: LINES, peer, reason: 'left' });
  });

  test('nodes without a bootstrap address find each other through a pal', async () => {
    const topic = new OpenTopic();
    const [ann, bob] = [await topic.add(), await topic.add({}, { bootstrap: [] })];
    await befriend(ann.node, bob.node);
    await topic.pass(120, 5);
    expect(sorted(bob.neighbors)).toEqual([ann.id]);
  });
});

describe('links', () => {
  test('a pal that is also a neighbour has one link, which stays when it stops being a neighbour', async () => {
    const { topic, members } = await topicOf(2);
    const [ann, bob] = members as [Member, Member];
    await befriend(ann.node, bob.node);
    await bob.app.poke('config', { hear: 'mutuals', tell: 'mutuals' });
    await topic.pass(5);
    expect(ann.neighbors.size).toBe(0);
    expect([ann.node.peers, bob.node.peers]).toEqual([[bob.id], [ann.id]]);
    expect(await say(topic, ann, 'to a pal')).toEqual(['n1']);
    expect(ann.events.filter(({ type }) => type === 'link-up')).toHaveLength(1);
  });

  test('a link that its topic no longer needs is ended a second later by the node that dialled it', async () => {
    const { topic, members } = await topicOf(3);
    const [, bob, cat] = members as [Member, Member, Member];
    const dialler = cat.events.some((event) => event.type === 'link-up' && event.peer === bob.id && event.dialled)
      ? cat
      : bob;
    await cat.app.poke('config', { hear: 'mutuals', tell: 'mutuals' });
    await topic.quiet(400);
    expect(bob.node.peers).toContain(cat.id);
    await topic.pass(2);
    expect(bob.node.peers).not.toContain(cat.id);
    expect(dialler.events.filter((event) => event.type === 'link-down').map((event) => event.reason)).toEqual([
      'unneeded',
    ]);
  });

  test('a lost neighbour is replaced at once, and nodes stay connected without their bootstrap node', async () => {
    const { topic, members } = await topicOf(6);
    await members[0]?.node.close();
    await topic.quiet(400);
    const left = members.slice(1);
    expect(await say(topic, left[0] as Member, 'still here')).toEqual(left.slice(1).map(({ name }) => name));
    const late = await topic.add({}, { bootstrap: left[2]?.node.addresses ?? [] });
    await topic.pass(5);
    expect(await say(topic, late, 'new here')).toEqual(left.map(({ name }) => name));
  });

  test('after a restart a node finds its topic from the address book, without bootstrap nodes and pals', async () => {
    const { topic, members } = await topicOf(4);
    const [ann, bob] = members as [Member, Member];
    await topic.pass(3);
    await bob.node.close();
    await ann.node.close();
    const again = await topic.add({}, { bootstrap: [] }, bob.remains);
    await topic.pass(10);
    expect(again.neighbors.size).toBe(2);
    expect(await say(topic, again, 'back')).toEqual(['n2', 'n3']);
  });
});

describe('bounds', () => {
  test('a topic remembers at most `limits.maxTopicRecords` members, first those that we have reached', async () => {
    const topic = new OpenTopic();
    const few = { limits: { maxTopicRecords: 2 } };
    for (let i = 0; i < 5; i += 1) await topic.add({}, i === 4 ? few : {});
    await topic.pass(10);
    const last = topic.members[4] as Member;
    expect(last.neighbors.size).toBe(4);
    await topic.pass(3);
    await last.node.close();
    await topic.members[0]?.node.close();
    const again = await topic.add({}, { ...few, bootstrap: [] }, last.remains);
    const dialled = (): PeerId[] =>
      again.events.flatMap((event) =>
        event.type === 'link-up' && event.dialled
          ? [event.peer]
          : event.type === 'dial-failed' && event.peer !== undefined
            ? [event.peer]
            : [],
      );
    await topic.quiet(400);
    expect(new Set(dialled()).size).toBeLessThanOrEqual(4);
    expect(again.neighbors.size).toBeGreaterThan(0);
  });

  test('when links run short, an unneeded one makes room for a newcomer, and its owner does not come back soon', async () => {
    const topic = new OpenTopic();
    const ann = await topic.add({}, { limits: { maxLinks: 7 } });
    for (let i = 0; i < 7; i += 1) await topic.add({ hear: 'mutuals', tell: 'mutuals' });
    await topic.quiet(400);
    expect(ann.node.peers).toHaveLength(7);
    const late = await topic.add();
    await topic.pass(5);
    expect(sorted(ann.neighbors)).toEqual([late.id]);
    expect(ann.node.peers).toHaveLength(7);
    expect(topic.members[1]?.events.filter((event) => event.type === 'link-down').map((event) => event.reason)).toEqual(
      ['crowded'],
    );
  });
});

describe('a split network', () => {
  // test/rules.md#address-book
  test('two halves that were cut off for ten minutes rejoin within five, on their own', async () => {
    const { topic, members } = await topicOf(8);
    const sideOf = (name: string): number => Number(name.slice(1)) % 2;
    topic.part(sideOf);
    await topic.pass(600, 5);
    expect(await say(topic, members[0] as Member, 'this side')).toEqual(['n2', 'n4', 'n6']);
    topic.heal();
    await topic.pass(300, 5);
    expect(await say(topic, members[0] as Member, 'all sides')).toEqual(members.slice(1).map(({ name }) => name));
  });
});

describe('a node that others cannot dial', () => {
  test('a node that others cannot dial is a leaf: it hears and is heard, but is not named to others', async () => {
    const topic = new OpenTopic();
    const [ann, bob] = [await topic.add(), await topic.add()];
    const cat = await topic.network.node('leaf', { clock: topic.clock, bootstrap: ann.node.addresses, listen: [] });
    const app = await cat.run(LINES, (await import('../../../support/open-topic.ts')).gossiping());
    await topic.pass(130, 5);
    expect(ann.neighbors).toContain(cat.id);
    const heard = next(app.received$);
    await bob.app.poke('say', 'to a leaf');
    expect((await heard).data).toBe('to a leaf');
    await app.poke('say', 'from a leaf');
    await topic.quiet(400);
    expect([ann.heard, bob.heard]).toEqual([['to a leaf', 'from a leaf'], ['from a leaf']]);
    const hostile = new Asker(topic, ann);
    expect(await hostile.contactsOf({ type: 'Join', generation: 1, leaf: true, record: undefined })).toEqual([bob.id]);
    await hostile.close();
  });
});

/** A hostile peer in the overlay. */
class Asker {
  readonly peer: HostilePeer;

  constructor(topic: OpenTopic, { node }: Member) {
    this.peer = new HostilePeer(topic.network.memory.transport('hostile'), node.addresses[0] ?? '');
  }

  get topic(): string {
    return this.peer.topic(LINES);
  }

  async ask(message: OverlayMessage, topic = this.topic): Promise<OverlayMessage | undefined> {
    await this.peer.connect();
    this.peer.send({
      type: 'Overlay',
      topic,
      payload: encodeOverlay(message, ({ record }) => record) ?? new Uint8Array(),
    });
    const { payload } = await this.peer.next('Overlay');
    const decoded = decodeOverlay(payload);
    return decoded.ok ? checkedOverlay(this.peer.id, decoded.message, contactIn) : undefined;
  }

  async contactsOf(message: OverlayMessage): Promise<PeerId[]> {
    const answer = await this.ask(message);
    return answer?.type === 'JoinReply' ? answer.contacts.map(({ peer }) => peer).sort() : [];
  }

  close(): Promise<void> {
    return this.peer.close();
  }
}

function contactIn(record: Uint8Array): { readonly peer: PeerId; readonly record: Uint8Array } | undefined {
  const read = readAddressRecord(record, Date.now());
  return read.ok ? { peer: read.record.id, record } : undefined;
}

describe('strangers', () => {
  test('a peer that asks for a topic that does not run here is declined, just as a full member would do it', async () => {
    const { topic, members } = await topicOf(1);
    const asker = new Asker(topic, members[0] as Member);
    const elsewhere = asker.peer.topic('elsewhere');
    expect(await asker.ask({ type: 'Join', generation: 7, leaf: false, record: undefined }, elsewhere)).toEqual({
      type: 'JoinReply',
      generation: 7,
      accepted: false,
      contacts: [],
    });
    expect(
      await asker.ask({ type: 'Neighbor', generation: 8, priority: 'high', leaf: false, record: undefined }, elsewhere),
    ).toEqual({ type: 'NeighborReply', generation: 8, accepted: false, offer: null });
    asker.peer.send({
      type: 'Overlay',
      topic: elsewhere,
      payload: encodePayload({ type: 'Disconnect', generation: 1, alive: true, offer: null }),
    });
    await asker.peer.heard();
    expect(asker.peer.inbox.filter(({ type }) => type === 'Overlay')).toEqual([]);
    await asker.close();
  });

  test('a malformed overlay message ends the link and is counted', async () => {
    const { topic, members } = await topicOf(1);
    const [ann] = members as [Member];
    const asker = new Asker(topic, ann);
    await asker.peer.connect();
    asker.peer.send({ type: 'Overlay', topic: asker.topic, payload: Uint8Array.of(1, 2, 3) });
    await asker.peer.down();
    expect(ann.events).toContainEqual({
      type: 'misbehaved',
      peer: asker.peer.id,
      reason: 'bad-overlay-message',
      count: 1,
    });
    await asker.close();
  });

  test('overlay messages past `limits.maxOverlayMessages` in ten seconds are dropped and counted', async () => {
    const topic = new OpenTopic();
    const ann = await topic.add({}, { limits: { maxOverlayMessages: 3 } });
    const asker = new Asker(topic, ann);
    const disconnect = {
      type: 'Overlay',
      topic: asker.topic,
      payload: encodePayload({ type: 'Disconnect', generation: 1, alive: true, offer: null }),
    } as const;
    const ignored = (): readonly string[] =>
      ann.events.flatMap((event) => (event.type === 'ignored' ? [event.reason] : []));
    await asker.peer.connect();
    for (let i = 0; i < 5; i += 1) asker.peer.send(disconnect);
    await asker.peer.heard();
    const [no, many] = ['overlay: not-a-neighbor', 'overlay: too-many-messages'];
    // The third one of a peer is not told, but counted.
    expect(ignored()).toEqual([no, no, many, many]);
    topic.clock.advance(10_000);
    asker.peer.send(disconnect);
    await asker.peer.heard();
    expect(ignored()).toEqual([no, no, many, many, no]);
    await asker.close();
  });

  test('with a hundred topics, a node takes twice as many overlay messages', async () => {
    const topic = new OpenTopic();
    const ann = await topic.add({}, { limits: { maxOverlayMessages: 3 } });
    await Promise.all(Array.from({ length: 99 }, (_, number) => ann.node.join({ name: `topic ${number}` })));
    const asker = new Asker(topic, ann);
    await asker.peer.connect();
    const payload = encodePayload({ type: 'Disconnect', generation: 1, alive: true, offer: null });
    const reasons = (): readonly string[] =>
      ann.events.flatMap((event) => (event.type === 'ignored' ? [event.reason] : []));
    for (let i = 0; i < 6; i += 1) asker.peer.send({ type: 'Overlay', topic: asker.topic, payload });
    await asker.peer.heard();
    expect(reasons()).not.toContain('overlay: too-many-messages');
    asker.peer.send({ type: 'Overlay', topic: asker.topic, payload });
    await asker.peer.heard();
    expect(reasons()).toContain('overlay: too-many-messages');
    await asker.close();
  });

  test('a peer that sends ten times `limits.maxOverlayMessages` loses its link', async () => {
    const topic = new OpenTopic();
    const ann = await topic.add({}, { limits: { maxOverlayMessages: 3 } });
    const asker = new Asker(topic, ann);
    await asker.peer.connect();
    for (let i = 0; i < 31; i += 1)
      asker.peer.send({
        type: 'Overlay',
        topic: asker.topic,
        payload: encodePayload({ type: 'Disconnect', generation: 1, alive: true, offer: null }),
      });
    await asker.peer.down();
    expect(ann.events).toContainEqual({
      type: 'misbehaved',
      peer: asker.peer.id,
      reason: 'too-many-messages',
      count: 1,
    });
    await asker.close();
  });

  test('random overlay messages break neither the node nor its topic', async () => {
    const { topic, members } = await topicOf(3);
    const [ann, bob] = members as [Member, Member, Member];
    const asker = new Asker(topic, ann);
    const id = fc
      .constantFrom(...members.map(({ id: known }) => known), asker.peer.id)
      .map((peer) => Buffer.from(peer, 'hex'));
    const record = fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.constant(null));
    const bytes = fc.uint8Array({ maxLength: 40 });
    const small = fc.integer({ min: 0, max: 4 });
    const contacts = fc.array(bytes, { maxLength: 8 });
    const said = fc.oneof(
      fc.record({ type: fc.constant('Join'), generation: small, leaf: fc.boolean(), record }),
      fc.record({ type: fc.constant('JoinReply'), generation: small, accepted: fc.boolean(), contacts }),
      fc.record({ type: fc.constant('ForwardJoin'), joiner: bytes, ttlHops: fc.nat(255) }),
      fc.record({
        type: fc.constant('Neighbor'),
        generation: small,
        priority: fc.constantFrom('low', 'high', 'probe'),
        leaf: fc.boolean(),
        record,
      }),
      fc.record({ type: fc.constant('NeighborReply'), generation: small, accepted: fc.boolean(), offer: record }),
      fc.record({ type: fc.constant('Disconnect'), generation: small, alive: fc.boolean(), offer: record }),
      fc.record({
        type: fc.constant('Shuffle'),
        generation: small,
        origin: id,
        nonce: fc.integer({ min: 1, max: 4 }),
        ttlHops: fc.nat(255),
        contacts,
      }),
      fc.record({ type: fc.constant('ShuffleReply'), origin: id, nonce: small, contacts }),
    );
    await asker.peer.connect();
    for (const value of await fc.sample(said, { numRuns: 400 }))
      asker.peer.send({ type: 'Overlay', topic: asker.topic, payload: encodePayload(value) });
    await asker.peer.heard();
    await asker.close();
    await topic.pass(5);
    expect(ann.events.some((event) => event.type === 'ignored')).toBe(true);
    expect(ann.neighbors).toContain(bob.id);
    expect(await say(topic, bob, 'all the same')).toEqual(['n0', 'n2']);
  });
});
