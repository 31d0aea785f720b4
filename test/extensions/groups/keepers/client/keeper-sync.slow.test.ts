import { describe, expect, test } from '@jest/globals';
import * as Y from 'yjs';
import { MessageLog, type Entry } from '../../../../../src/extensions/groups/messages/message-log.ts';
import { newSecret, shortHash } from '../../../../../src/extensions/groups/keys/keyring.ts';
import { storeKeysAt } from '../../../../../src/extensions/groups/keys/keeper-store-keys.ts';
import type { Replica } from '../../../../../src/extensions/groups/sync/anti-entropy.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { hashOfItem } from '../../../../../src/extensions/keepers/server/item-hash.ts';
import { decodePayload, encodePayload } from '../../../../../src/marks/payload-cbor-codec.ts';
import { seededRandom } from '../../../../../src/base/random.ts';
import {
  KeeperNetwork,
  SimulatedClient,
  HonestKeeper,
  type KeeperCodec,
  type KeeperEndpoint,
} from '../../../../../src/tools/sim/keepers/keeper-network.ts';
import { LyingKeeper } from '../../support/lying-keeper.ts';
import { idOf } from '../../support/members.ts';

const decode = (bytes: Uint8Array): unknown => {
  const decoded = decodePayload(bytes);
  return decoded.ok ? decoded.value : undefined;
};

function codec(secret: Uint8Array = newSecret()): KeeperCodec {
  return {
    storeAt: (keeper) => storeKeysAt(keeper, secret),
    hashOf: hashOfItem,
    encode: (value) => encodePayload(value),
    decode,
  };
}

/** A member who writes, and edits a list. */
class Friend {
  readonly log: MessageLog = new MessageLog(() => Infinity);
  readonly doc: Y.Doc = new Y.Doc();
  readonly heard: unknown[] = [];
  readonly member: SimulatedClient;

  constructor(circle: KeeperNetwork, number: number) {
    this.member = new SimulatedClient(circle, idOf(number), { log: this.#messages(), list: documentReplica(this.doc) });
  }

  get list(): Y.Array<string> {
    return this.doc.getArray('list');
  }

  say(data: unknown): void {
    const number = this.log.high(this.member.id) + 1;
    this.#add({ author: this.member.id, number, at: 0, order: 0, data, link: '', signed: encodePayload(data) });
    this.member.hurry('log');
  }

  #add(entry: Entry): boolean {
    if (!this.log.add(entry)) return false;
    this.heard.push(entry.data);
    return true;
  }

  #messages(): Replica {
    return {
      summary: () => this.log.summary(),
      lacks: (theirs) => this.log.lacks(theirs),
      missing: (theirs, maxBytes) => {
        const entries = this.log.missing(theirs, maxBytes);
        const list = entries.map(({ author, number, signed }) => [author, number, signed]);
        return list.length === 0 ? undefined : encodePayload(list, Infinity);
      },
      merge: (bytes) => {
        const list = decode(bytes) as readonly [PeerId, number, Uint8Array][];
        return (
          list.filter(([author, number, signed]) =>
            this.#add({ author, number, at: 0, order: 0, data: decode(signed), link: '', signed }),
          ).length > 0
        );
      },
    };
  }
}

/** As in `hearsay/yjs`. */
function documentReplica(doc: Y.Doc): Replica {
  const summary = (): readonly [Uint8Array, string] => [
    Y.encodeStateVector(doc),
    shortHash(Y.encodeSnapshot(Y.snapshot(doc))),
  ];
  return {
    summary,
    lacks: (theirs) => Array.isArray(theirs) && theirs[1] !== summary()[1],
    missing: (theirs) => {
      const [vector, state] = Array.isArray(theirs) ? (theirs as readonly unknown[]) : [];
      if (state === summary()[1] || (theirs === null && doc.store.clients.size === 0)) return undefined;
      return Y.encodeStateAsUpdate(doc, vector instanceof Uint8Array ? vector : undefined);
    },
    merge: (bytes) => {
      const before = summary()[1];
      Y.applyUpdate(doc, bytes);
      Object.assign(doc.store, { pendingStructs: null, pendingDs: null });
      return summary()[1] !== before;
    },
  };
}

function friends(
  count: number,
  maxBytes?: number,
): { circle: KeeperNetwork; keeper: HonestKeeper; people: readonly Friend[] } {
  const circle = new KeeperNetwork(codec());
  const people = Array.from({ length: count }, (_, i) => new Friend(circle, i + 1));
  const keeper = new HonestKeeper(circle, idOf(99), maxBytes === undefined ? {} : { maxBytes });
  return { circle, keeper, people };
}

/** One after another, each alone. */
function takeTurns(circle: KeeperNetwork, people: readonly Friend[], ticks: number): void {
  for (const { member } of people) {
    circle.come(member);
    circle.run(ticks);
    circle.go(member);
  }
}

describe('a friend who keeps', () => {
  test('brings messages both ways between two members who are never online together, each once', () => {
    const { circle, keeper, people } = friends(2);
    const [ann, bob] = people as [Friend, Friend];
    circle.addKeeper(keeper, true);
    for (let round = 1; round <= 5; round += 1) {
      for (const [name, friend] of [
        ['ann', ann],
        ['bob', bob],
      ] as const) {
        circle.come(friend.member);
        friend.say(`${name} ${round}`);
        circle.go(friend.member);
        friend.member.restart();
      }
      keeper.restart();
    }
    circle.come(ann.member);
    const all = [1, 2, 3, 4, 5].flatMap((round) => [`ann ${round}`, `bob ${round}`]);
    expect([ann.heard, bob.heard]).toEqual([all, all]);
    expect([...ann.member.accused, ...bob.member.accused]).toEqual([]);
  });

  test.each(Array.from({ length: 40 }, (_, i) => i))(
    'harms nobody when it drops, repeats, alters and loses things (seed %i)',
    (seed) => {
      const random = seededRandom(`liar ${seed}`);
      const { circle, keeper, people } = friends(3);
      const liar = new LyingKeeper(keeper, random.fork('lies'));
      circle.addKeeper(liar, true);
      const all: string[] = [];
      for (let round = 0; round < 12; round += 1) {
        const friend = people[random.below(3)]!;
        circle.come(friend.member);
        for (let i = random.below(3); i >= 0; i -= 1) {
          all.push(`${round} ${i}`);
          friend.say(`${round} ${i}`);
        }
        friend.list.push([`${round}`]);
        circle.run(1 + random.below(20));
        circle.go(friend.member);
        if (random.below(4) === 0) friend.member.restart();
      }
      expect(people.reduce((sum, { member }) => sum + member.traffic.sentBytes, 0)).toBeLessThan(300_000);

      liar.isLying = false;
      circle.nowMs += 25 * 3_600_000;
      for (let round = 0; round < 3; round += 1) takeTurns(circle, people, 10);
      const lines = Array.from({ length: 12 }, (_, round) => `${round}`).sort();
      for (const { heard, list } of people) {
        expect([...heard].sort()).toEqual([...all].sort());
        expect([...(list.toJSON() as string[])].sort()).toEqual(lines);
      }
    },
  );

  test.each(Array.from({ length: 40 }, (_, i) => i))(
    'gives a reader everything later, though it lied before and the authors never come back (seed %i)',
    (seed) => {
      const random = seededRandom(`reader ${seed}`);
      const { circle, keeper, people } = friends(3);
      const liar = new LyingKeeper(keeper, random.fork('lies'));
      liar.losesThings = false;
      circle.addKeeper(liar, true);
      const [reader, ...authors] = people as [Friend, ...Friend[]];
      const all: string[] = [];
      for (let round = 0; round < 12; round += 1) {
        liar.isLying = false;
        const author = authors[random.below(2)]!;
        circle.come(author.member);
        all.push(`${round}`);
        author.say(`${round}`);
        author.list.push([`${round}`]);
        circle.run(3);
        circle.go(author.member);
        liar.isLying = true;
        circle.come(reader.member);
        circle.run(1 + random.below(3));
        circle.go(reader.member);
      }
      liar.isLying = false;
      circle.nowMs += 25 * 3_600_000;
      circle.come(reader.member);
      circle.run(300);
      expect([...reader.heard].sort()).toEqual([...all].sort());
      expect([...(reader.list.toJSON() as string[])].sort()).toEqual([...all].sort());
    },
  );

  test('with little storage keeps what it has confirmed, and refuses the rest', () => {
    const { circle, keeper, people } = friends(2, 40_000);
    const [ann, bob] = people as [Friend, Friend];
    circle.addKeeper(keeper, true);
    circle.come(ann.member);
    for (let i = 0; i < 100; i += 1) ann.say(`${i} ${'x'.repeat(500)}`);
    circle.go(ann.member);
    expect(keeper.bytes).toBeLessThanOrEqual(40_000);
    takeTurns(circle, [bob], 20);
    const numbers = bob.heard.map((text) => parseInt(String(text)));
    expect(numbers.length).toBeGreaterThan(30);
    expect(numbers).toEqual(Array.from({ length: numbers.length }, (_, i) => i));
    const firstVisit = ann.member.traffic.sentBytes;
    for (let i = 0; i < 4; i += 1) takeTurns(circle, [ann, bob], 20);
    expect(bob.heard).toHaveLength(numbers.length);
    // Each visit offers the rest again, at no more than twice its size.
    expect((ann.member.traffic.sentBytes - firstVisit) / 4).toBeLessThan(2 * 600 * (100 - numbers.length));
    // It said that it had no room.
    expect([...ann.member.accused, ...bob.member.accused]).toEqual([]);
  });

  test('that forgets everything again and again does not use up our upload', () => {
    const { circle, keeper, people } = friends(1);
    const [ann] = people as [Friend];
    for (let i = 0; i < 20; i += 1) ann.say('x'.repeat(1_000));
    const forgetful: KeeperEndpoint = {
      id: keeper.id,
      state: (storeId) => keeper.state(storeId),
      summary: (storeId, chain) => keeper.summary(storeId, chain),
      items: (storeId, chain, after) => keeper.items(storeId, chain, after),
      close: (storeId) => keeper.close(storeId),
      put: (src, put) => {
        const refused = keeper.put(src, put);
        keeper.disk.clear();
        keeper.restart();
        circle.publish(forgetful, put.shelf, { isClosed: false, chains: { [put.chain]: [0, '', '', 0, false] } });
        return refused;
      },
    };
    circle.addKeeper(forgetful, true);
    circle.come(ann.member);
    circle.run(720);
    expect(ann.member.traffic.sentBytes).toBeGreaterThan(40_000);
    expect(ann.member.traffic.sentBytes).toBeLessThan(500_000);
    // An hour has gone by.
    expect(ann.member.accused).toEqual(['lost']);
  });

  test('gets a large document once, though somebody else changes it meanwhile', () => {
    const { circle, keeper, people } = friends(2);
    const [ann, bob] = people as [Friend, Friend];
    circle.addKeeper(keeper, true);
    circle.come(ann.member, bob.member);
    ann.list.push(Array.from({ length: 1_000 }, (_, i) => `${i} ${'x'.repeat(1_000)}`));
    ann.member.keeperSync.tick(circle.nowMs);
    for (let i = 0; i < 40; i += 1) {
      circle.settle(5);
      bob.list.push([`${i}`]);
      bob.member.keeperSync.tick(circle.nowMs);
    }
    circle.run(10);
    expect(ann.list.toJSON()).toEqual(bob.list.toJSON());
    expect(ann.list).toHaveLength(1_040);
    expect(ann.member.traffic.sentBytes).toBeLessThan(1_200_000);
  });

  test('needs little storage for a document that changes all the time', () => {
    const { circle, keeper, people } = friends(2);
    circle.addKeeper(keeper, true);
    for (let round = 0; round < 10; round += 1) {
      for (const friend of people) {
        circle.come(friend.member);
        for (let i = 0; i < 20; i += 1) {
          friend.list.push([`${round} ${i} ${'x'.repeat(500)}`]);
          if (friend.list.length > 5) friend.list.delete(0, 1);
          circle.run(1);
        }
        circle.go(friend.member);
      }
      circle.nowMs += 25 * 3_600_000;
      keeper.tidy();
    }
    takeTurns(circle, people, 2);
    expect(people[0]!.list.toJSON()).toEqual(people[1]!.list.toJSON());
    expect(people[0]!.list).toHaveLength(5);
    expect(keeper.bytes).toBeLessThan(150_000);
  });

  test('costs a member who comes back to nothing new less than a message', () => {
    const { circle, keeper, people } = friends(2);
    circle.addKeeper(keeper, true);
    people[0]!.say('hello');
    for (let i = 0; i < 2; i += 1) takeTurns(circle, people, 2);
    const before = { ...people[1]!.member.traffic };
    takeTurns(circle, people, 100);
    const { sentBytes, receivedBytes } = people[1]!.member.traffic;
    expect(sentBytes - before.sentBytes).toBe(0);
    expect(receivedBytes - before.receivedBytes).toBeLessThan(150);
  });

  test('goes on where it was when the group has a new secret, and nobody copies everything', () => {
    const secrets = [newSecret(), newSecret()] as const;
    let current: Uint8Array = secrets[0];
    const circle = new KeeperNetwork({ ...codec(), storeAt: (keeper) => storeKeysAt(keeper, current) });
    const [ann, bob, dan] = [1, 2, 3].map((number) => new Friend(circle, number)) as [Friend, Friend, Friend];
    const keeper = new HonestKeeper(circle, idOf(99));
    circle.addKeeper(keeper, true);
    for (let i = 0; i < 100; i += 1) ann.say(`${i} ${'x'.repeat(500)}`);
    takeTurns(circle, [ann, bob], 2);
    circle.come(ann.member);
    ann.say('the last one with the old secret');
    const before = ann.member.traffic.sentBytes;
    current = secrets[1];
    ann.member.use([keeper.id]);
    circle.run(1);
    ann.say('the first one with the new secret');
    circle.go(ann.member);
    expect(ann.member.traffic.sentBytes - before).toBeLessThan(2_000);
    // They learn of it before they have read what came earlier.
    for (const { member } of [bob, dan]) member.use([keeper.id]);
    takeTurns(circle, [bob, dan], 2);
    for (const { heard } of [bob, dan]) expect(heard).toEqual(ann.heard);
    expect(ann.heard).toHaveLength(102);
  });

  test('takes nothing more from a removed member, and the others go on where they were', () => {
    const secrets = [newSecret(), newSecret()] as const;
    let current: Uint8Array = secrets[0];
    const circle = new KeeperNetwork({ ...codec(), storeAt: (keeper) => storeKeysAt(keeper, current) });
    const [ann, bob, mallory] = [1, 2, 3].map((number) => new Friend(circle, number)) as [Friend, Friend, Friend];
    const keeper = new HonestKeeper(circle, idOf(99));
    circle.addKeeper(keeper, true);
    ann.say('all');
    takeTurns(circle, [ann, bob, mallory], 2);
    circle.come(ann.member);
    current = secrets[1];
    ann.member.use([keeper.id]);
    ann.say('without Mallory');
    circle.go(ann.member);
    current = secrets[0];
    circle.come(mallory.member);
    mallory.say('I am still here');
    circle.run(20);
    circle.go(mallory.member);
    current = secrets[1];
    bob.member.use([keeper.id]);
    takeTurns(circle, [bob, ann], 2);
    expect([ann.heard, bob.heard]).toEqual([
      ['all', 'without Mallory'],
      ['all', 'without Mallory'],
    ]);
    expect(mallory.heard).toEqual(['all', 'I am still here']);
    expect(secrets.map((secret) => keeper.state(storeKeysAt(keeper.id, secret).id).isClosed)).toEqual([true, false]);
  });
});
