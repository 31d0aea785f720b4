/** Two hundred members, half of them away at any time. */
import { expect, test } from '@jest/globals';
import type { Entry } from '../../../src/extensions/groups/messages/message-log.ts';
import { TIMEOUT_MS, type SyncMessage } from '../../../src/extensions/groups/sync/anti-entropy.ts';
import { seededRandom } from '../../../src/base/random.ts';
import { idOf, TestMember } from './support/members.ts';

const SEED = process.env['SEED'] ?? 'half are away';
const MEMBERS = 200;
const NEIGHBOURS = 5;
const ROUNDS = 10;
const ROUND_MS = 1_000;
const MESSAGES_A_ROUND = 5;

class Group {
  readonly random = seededRandom(SEED);
  readonly members = Array.from({ length: MEMBERS }, (_, i) => new TestMember(idOf(i + 1)));
  readonly links = new Map<TestMember, Set<TestMember>>();
  /** How many messages members missed while they were away. */
  missed = 0;
  nowMs = 0;

  get online(): TestMember[] {
    return [...this.links.keys()];
  }

  come(member: TestMember): void {
    const { online } = this;
    this.links.set(member, new Set());
    for (let i = 0; i < NEIGHBOURS && online.length > 0; i += 1)
      this.#link(member, online[this.random.below(online.length)]!);
  }

  go(member: TestMember): void {
    for (const other of this.links.get(member) ?? []) {
      this.links.get(other)?.delete(member);
      other.sync.left(member.id, this.nowMs);
      member.sync.left(other.id, this.nowMs);
      // The overlay finds another neighbour.
      const { online } = this;
      if ((this.links.get(other)?.size ?? 0) < NEIGHBOURS) this.#link(other, online[this.random.below(online.length)]!);
    }
    this.links.delete(member);
  }

  #link(a: TestMember, b: TestMember): void {
    if (a === b || this.links.get(a)?.has(b) !== false) return;
    this.links.get(a)?.add(b);
    this.links.get(b)?.add(a);
    a.sync.met(b.id);
    b.sync.met(a.id);
  }

  /** Gossip brings a message to all who are there, unless it is lost. */
  say(author: TestMember, entry: Entry): void {
    const isLost = this.random.below(20) === 0;
    for (const member of this.members) {
      if (member === author) continue;
      if (this.links.has(member) && !isLost) member.log.add(entry);
      else this.missed += 1;
    }
  }

  /** Delivers everything that the members say to each other, in turns. */
  settle(): void {
    const byId = new Map(this.members.map((member) => [member.id, member]));
    for (let moved = true; moved;) {
      moved = false;
      for (const member of this.online) {
        for (const { to, message } of member.sent.splice(0)) {
          moved = true;
          this.#deliver(member, byId.get(to)!, message);
        }
      }
    }
  }

  #deliver(from: TestMember, to: TestMember, message: SyncMessage): void {
    if (this.links.get(from)?.has(to) !== true) return;
    to.sync.received(from.id, message, this.nowMs);
    if (message.type === 'give') from.sync.delivered(to.id);
  }
}

test(`${MEMBERS} members, half away at random, end up equal, and get what they missed 1.2 times at most (SEED=${SEED})`, () => {
  const group = new Group();
  const { random, members } = group;
  for (const member of members) if (random.below(2) === 0) group.come(member);
  for (let round = 0; round < ROUNDS; round += 1) {
    group.nowMs += ROUND_MS;
    // About one in ten comes or goes in each round. Some write while nobody hears them.
    for (const member of members) {
      if (random.below(10) > 0) continue;
      if (group.links.has(member)) group.go(member);
      else group.come(member);
    }
    for (let i = 0; i < MESSAGES_A_ROUND; i += 1) {
      const author = members[random.below(MEMBERS)]!;
      const entry = author.write();
      if (group.links.has(author)) group.say(author, entry);
      else group.missed += MEMBERS - 1;
    }
    group.settle();
  }
  for (const member of members) if (!group.links.has(member)) group.come(member);
  group.settle();
  group.nowMs += TIMEOUT_MS;
  for (const member of members) member.sync.tick(group.nowMs);
  group.settle();

  const logs = new Set(members.map(({ log }) => JSON.stringify(Object.entries(log.summary()).sort())));
  expect(logs.size).toBe(1);
  expect(members[0]!.log.count).toBe(ROUNDS * MESSAGES_A_ROUND);
  const received = members.reduce((sum, member) => sum + member.received, 0);
  expect(received / group.missed).toBeLessThanOrEqual(1.2);
  expect(received).toBeGreaterThanOrEqual(group.missed);
});
