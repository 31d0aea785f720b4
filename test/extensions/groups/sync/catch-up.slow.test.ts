/** What members miss, and how they get it. */
import { describe, expect, test } from '@jest/globals';
import type { Replica } from '../../../../src/extensions/groups/sync/anti-entropy.ts';
import { createIdentity } from '../../../../src/transport/identity.ts';
import { Circle, CircleOfV2, type Member } from '../support/circle.ts';
import { Friends } from '../support/friends.ts';

describe.each([
  ['protocol v2', CircleOfV2],
  ['protocol v3', Circle],
] as const)('with %s', (_rules, Group) => {
  test('the first message after a removal arrives at once, although it comes before the new key', () => {
    const circle = new Group('Ann', 'Bob', 'Mal');
    const [ann, bob, mal] = circle.members as [Member, Member, Member];
    ann.act((core) => core.membership.remove([mal.identity.id]));
    ann.say('Mal is gone');
    expect([bob.texts, mal.texts]).toEqual([['Mal is gone'], []]);
  });

  test('a device that was restored from a backup uses no number of its lost messages again', () => {
    const circle = new Group('Ann', 'Bob');
    const [ann, bob] = circle.members as [Member, Member];
    ann.say('one');
    const backup = new Map(ann.saved);
    ann.say('two');
    ann.say('three');
    ann.saved = new Map(backup);
    ann.restart();
    ann.say('four');
    // Another time without a neighbour who could tell it.
    ann.saved = new Map(backup);
    ann.disconnect();
    ann.start();
    ann.act((core) => core.author.restored());
    ann.start();
    ann.say('alone');
    ann.connect();
    for (const { texts, news } of [ann, bob]) {
      expect([...texts].sort()).toEqual(['alone', 'four', 'one', 'three', 'two']);
      expect(news).not.toContainEqual(expect.objectContaining({ type: 'event' }));
    }
  });

  test('a message of ours that a neighbour names, and has not given yet, keeps its number', () => {
    const [ann, bob] = new Group('Ann', 'Bob').members as [Member, Member];
    bob.tell(ann, { type: 'have', summaries: { log: { [ann.identity.id]: [0, 3] } } });
    ann.say('next');
    expect([...ann.saved.keys()].filter((key) => key.startsWith('m/'))).toEqual([`m/${ann.identity.id}/4`]);
  });

  test('a neighbour cannot use up the numbers of our messages', () => {
    const circle = new Group('Ann', 'Mal');
    const [ann, mal] = circle.members as [Member, Member];
    mal.tell(ann, { type: 'have', summaries: { log: { [ann.identity.id]: [0, Number.MAX_SAFE_INTEGER] } } });
    ann.say('still here');
    expect(mal.texts).toEqual(['still here']);
  });

  /** Data with a summary as long as that of a document. */
  class Document implements Replica {
    text: string;
    looks = 0;
    constructor(text: string) {
      this.text = text;
    }
    summary(): unknown {
      this.looks += 1;
      return [this.text.padEnd(60)];
    }
    lacks(theirs: unknown): boolean {
      return (theirs as readonly string[])[0]!.trim() > this.text;
    }
    missing(theirs: unknown): Uint8Array | undefined {
      return this.lacks(theirs) ? undefined : Buffer.from(this.text);
    }
    merge(bytes: Uint8Array): boolean {
      const text = Buffer.from(bytes).toString();
      const isNew = text > this.text;
      if (isNew) this.text = text;
      return isNew;
    }
  }

  test('somebody can join a group with 1,500 documents, and gets those that both have open', () => {
    const circle = new Group('Ann');
    const [ann] = circle.members as [Member];
    for (let i = 0; i < 1_500; i += 1)
      ann.act((core) => core.replicas.share(new Map([[`doc/${i}`, new Document(`text of ${i}`)]])));
    ann.say('welcome');
    const bob = circle.join('Bob');
    const last = new Document('');
    bob.act((core) => core.replicas.share(new Map([['doc/1499', last]])));
    circle.pass(5_000);
    expect([bob.names, bob.texts, last.text]).toEqual([['Ann', 'Bob'], ['welcome'], 'text of 1499']);
  });

  test('to open or change one document, nobody looks at the others', () => {
    const [ann] = new Group('Ann', 'Bob').members as [Member];
    const first = new Document('first');
    ann.act((core) => core.replicas.share(new Map([['first', first]])));
    ann.act((core) => core.tick());
    const { looks } = first;
    for (let i = 0; i < 100; i += 1) {
      ann.act((core) => core.replicas.share(new Map([[`doc/${i}`, new Document('')]])));
      ann.act((core) => core.replicas.changed(`doc/${i}`));
      ann.act((core) => core.tick());
    }
    expect(first.looks).toBe(looks);
  });

  test('a status that cannot be sent is refused, and the group does not start anew', async () => {
    const friends = new Friends();
    const [[, ann]] = await friends.group('Ann');
    await ann.send('hi');
    const before = ann.history;
    await expect(ann.show({ at: new Date() })).rejects.toMatchObject({ code: 'HEARSAY_BAD_DATA' });
    await expect(ann.send('x'.repeat(70_000), { ephemeral: true })).rejects.toMatchObject({
      code: 'HEARSAY_TOO_LARGE',
    });
    await ann.show('fine');
    expect(ann.history).toBe(before);
  });

  test('of all neighbours, one tells a newcomer who is there, in the words of each', () => {
    const circle = new Group('Ann', 'Bob', 'Cat', 'Dan');
    const [ann, bob, cat, dan] = circle.members as [Member, Member, Member, Member];
    const plan = { nextMs: 10_000, asks: [], isNew: false };
    for (const member of [bob, cat])
      member.publish('now', (core) => core.author.sendHeartbeat(`I am ${member.name}`, plan));
    cat.publish('now', (core) => core.sendEphemeral('gone', null));
    dan.restart();
    for (const { news } of circle.members) news.length = 0;
    dan.publish('now', (core) => core.author.sendHeartbeat(null, { ...plan, isNew: true }));
    const told = dan.news.flatMap((news) =>
      news.type === 'now' && news.message.kind === 'told' ? [news.message] : [],
    );
    expect(told.map(({ author, data }) => [author, (data as { status: unknown }).status])).toEqual([
      [bob.identity.id, 'I am Bob'],
    ]);
    expect(ann.news).toHaveLength(1);
  });

  test('a new member of a large group costs the others the news alone, and not the list of all', () => {
    const circle = new Group('Ann', 'Bob');
    for (let i = 0; i < 28; i += 1) circle.join(`Person ${i}`).disconnect();
    const [ann] = circle.members as [Member];
    const costOf = (): number => {
      circle.traffic = 0;
      ann.act((core) => core.membership.admit(createIdentity().id, false, 'Somebody'));
      circle.settle();
      return circle.traffic;
    };
    costOf();
    expect(costOf()).toBeLessThan(700);
  });
});
