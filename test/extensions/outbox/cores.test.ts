/** The pure parts of the outbox: the own chain, its mirror at a relay, a reader's position, contacts and references. */
import { describe, expect, test } from '@jest/globals';
import type { ConfirmedTime } from '../../../src/base/confirmed-time.ts';
import * as fc from 'fast-check';
import type { PeerId } from '../../../src/base/ids.ts';
import { HEAD_POKE, REPLY_POKE } from '../../../src/marks/reserved-paths.ts';
import { BodyReferences, MAX_FOREIGN } from '../../../src/extensions/outbox/core/body-references.ts';
import { ChainMirror, type PlannedWrite } from '../../../src/extensions/outbox/core/chain-mirror.ts';
import { Contacts, MAX_STRANGERS } from '../../../src/extensions/outbox/core/contacts.ts';
import { draftsOf, stand } from '../../../src/extensions/outbox/core/drafts.ts';
import {
  MAX_CONTENT_BYTES,
  MAX_DELETIONS,
  MAX_READERS,
  newHead,
  OwnChain,
} from '../../../src/extensions/outbox/core/own-chain.ts';
import {
  BY_RUMORS,
  FRESH,
  gapBefore,
  MAX_WANTED,
  newPosition,
  want,
  STANDING_MS,
} from '../../../src/extensions/outbox/core/read-position.ts';
import {
  encodeEntries,
  entriesIn,
  type Entry,
  type ReferenceEntry,
} from '../../../src/extensions/outbox/format/entries.ts';
import { endsItems } from '../../../src/extensions/outbox/writing/chain-trimmer.ts';

const [ann, bob, cat, ray] = ['ann', 'bob', 'cat', 'ray'] as [PeerId, PeerId, PeerId, PeerId];
const newChain = (): OwnChain => new OwnChain(newHead('epoch'), [], () => undefined);
const draft = (to: readonly PeerId[], untilMs = 1_000, bytes = 1) => ({ to, content: new Uint8Array(bytes), untilMs });
const slotsIn = (chain: OwnChain) =>
  [...chain.envelopes].map((envelope) => Object.fromEntries(chain.slotsOf(envelope)));

describe('the own chain', () => {
  test('counts for each reader, and numbers envelopes upwards when the clock goes back', () => {
    const chain = newChain();
    chain.add(draft([ann]), 500);
    chain.add(draft([ann, bob]), 100);
    expect(slotsIn(chain)).toEqual([{ ann: FRESH + 1 }, { ann: 2, bob: FRESH + 1 }]);
    expect([...chain.envelopes].map(({ serial }) => serial)).toEqual([500, 501]);
  });

  test('takes all envelopes back from a barred reader, whose next one shows no gap', () => {
    const chain = newChain();
    for (const to of [[bob], [ann, bob]]) chain.add(draft(to), 0);
    chain.bar((reader) => reader === ann);
    chain.add(draft([bob]), 0);
    expect(slotsIn(chain)).toEqual([{}, { ann: FRESH + 1 }, { bob: FRESH + 3 }]);
    expect(chain.envelope(1)?.content).toHaveLength(0);
  });

  test('counts the rumors of an envelope that has several', () => {
    const chain = newChain();
    for (const rumors of [1, 3, 0]) chain.add({ ...draft([ann, bob]), rumors }, 0, true);
    expect(slotsIn(chain).slice(1)).toEqual([
      { ann: BY_RUMORS + 4, bob: BY_RUMORS + 4 },
      { ann: 5, bob: 5 },
    ]);
  });

  test('retains a bounded number of deletions for an absent relay', () => {
    const chain = newChain();
    for (let made = 0; made <= MAX_DELETIONS; made += 1) chain.add(draft([ann]), 0);
    chain.bar(() => false);
    chain.forgetDeletions(0);
    expect([slotsIn(chain).length, chain.head.forgotten]).toEqual([MAX_DELETIONS, MAX_DELETIONS + 2]);
  });

  test('divides a large audience, and counts an own rumor once', () => {
    const chain = newChain();
    chain.add({ ...draft(Array.from({ length: MAX_READERS + 1 }, (_, at) => `${at}` as PeerId)), own: 1 }, 0);
    expect([[...chain.envelopes].map(({ slots }) => slots.length), chain.unconfirmed]).toEqual([[MAX_READERS, 1], 1]);
  });

  test('names the readers whose newest envelope has expired', () => {
    const chain = newChain();
    chain.add(draft([ann, bob], 10), 0);
    chain.add(draft([bob], 20), 0);
    expect([
      chain.expired(9 as ConfirmedTime),
      chain.delete(chain.expired(10 as ConfirmedTime)),
      chain.expiresMs,
    ]).toEqual([[], [ann], 20]);
  });

  test('sheds only confirmed envelopes that are on no subject', () => {
    const chain = newChain();
    for (const subject of ['gap', undefined, undefined]) chain.add({ ...draft([ann]), subject }, 0);
    chain.update({ confirmed: 2 });
    chain.delete(chain.oldest(Infinity));
    expect(slotsIn(chain)).toEqual([{ ann: FRESH + 1 }, {}, { ann: 3 }]);
  });

  test('sheds withdrawals last', () => {
    const chain = newChain();
    for (const mark of [HEAD_POKE, REPLY_POKE, HEAD_POKE, REPLY_POKE])
      chain.add({ ...draft([ann]), content: encodeEntries([{ type: 'poke', mark, payload: new Uint8Array(1) }]) }, 0);
    chain.update({ confirmed: 4 });
    const shed = (bytes: number) => chain.oldest(bytes, 0, endsItems).map(({ serial }) => serial);
    expect([shed(1), shed(chain.bytes * 0.6)]).toEqual([[2], [2, 4, 1]]);
  });

  test('has one envelope on a subject for each reader, and leaves an unchanged one alone', () => {
    const chain = newChain();
    const says = (counts: Record<string, number>) =>
      new Map(Object.entries(counts).map(([to, count]) => [to as PeerId, { type: 'lost', count } as Entry]));
    stand(chain, 'name', says({ ann: 1, bob: 1, cat: 1 }), 0);
    stand(chain, 'name', says({ ann: 1, bob: 2 }), 0);
    const { revision } = chain.head;
    stand(chain, 'name', says({ ann: 1, bob: 2 }), 0);
    expect([slotsIn(chain), chain.head.revision]).toEqual([[{ ann: FRESH + 1 }, { bob: 2 }], revision]);
  });

  test('gets as few envelopes as the audiences and their size allow', () => {
    const entry: Entry = { type: 'poke', mark: 'note', payload: new Uint8Array(MAX_CONTENT_BYTES / 3) };
    const drafts = draftsOf([[ann], [bob], [ann], [ann]].map((to) => ({ entry, to, untilMs: 0 })));
    expect(drafts.map(({ to, content }) => `${to.join()} ${entriesIn(content).length}`)).toEqual([
      'ann 2',
      'ann 1',
      'bob 1',
    ]);
  });
});

describe('a mirror', () => {
  class Relay {
    mark = '';
    items = new Map<number, string>();

    get last(): number {
      return Math.max(0, ...this.items.keys());
    }

    take({ after, mark, envelopes }: PlannedWrite): void {
      if (after === null) this.items.clear();
      else expect(after).toBe(this.mark);
      this.mark = mark;
      for (const { serial, slots } of envelopes)
        if (slots.length === 0) this.items.delete(serial);
        else this.items.set(serial, slots.join());
    }
  }

  function write(chain: OwnChain, mirror: ChainMirror, relay: Relay): boolean {
    const planned = mirror.next(relay);
    if (planned === undefined) return false;
    chain.update({ sent: chain.head.revision });
    relay.take(planned);
    mirror.wrote(planned);
    return true;
  }

  test('makes the relay equal to the own chain after any changes, restarts, lost disks and backups', async () => {
    const steps = fc.array(
      fc.tuple(
        fc.constantFrom('add', 'add', 'bar', 'write', 'write', 'forget', 'restart', 'lose', 'copy', 'restore'),
        fc.subarray([ann, bob, cat], { minLength: 1 }),
      ),
      { maxLength: 60, size: 'max' },
    );
    const property = fc.property(steps, (all) => {
      const [chain, relay] = [newChain(), new Relay()];
      let [mirror, copy] = [new ChainMirror(chain), new Relay()];
      for (const [step, readers] of all) {
        if (step === 'add') chain.add(draft(readers, 1_000, 20_000), 0);
        if (step === 'bar') chain.bar((reader) => readers.includes(reader));
        if (step === 'write') write(chain, mirror, relay);
        if (step === 'forget') chain.forgetDeletions(mirror.progressAt(relay).changed);
        if (step === 'copy') copy = Object.assign(new Relay(), structuredClone({ ...relay }));
        if (step === 'lose' || step === 'restore')
          Object.assign(relay, structuredClone({ ...(step === 'lose' ? new Relay() : copy) }));
        if (['restart', 'lose', 'restore'].includes(step)) mirror = new ChainMirror(chain);
      }
      for (let writes = 0; write(chain, mirror, relay); writes += 1) expect(writes).toBeLessThan(60);
      const live = [...chain.envelopes].filter(({ slots }) => slots.length > 0);
      expect([...relay.items].sort(([a], [b]) => a - b)).toEqual(
        live.map(({ serial, slots }) => [serial, slots.join()]),
      );
      mirror.confirm(ray, relay, [ray]);
      expect(chain.isConfirmed).toBe(true);
    });
    await fc.assert(property, { seed: 1, numRuns: 1_000 });
  });

  test('refills a relay with one write in each visit, although old envelopes were deleted and changed', () => {
    const [chain, relay] = [newChain(), new Relay()];
    for (const to of [[bob], ...Array<PeerId[]>(8).fill([ann, bob]), [ann]]) chain.add(draft(to, 1_000, 20_000), 0);
    chain.bar((reader) => reader === ann);
    chain.forgetDeletions(Infinity);
    const sizes = Array.from({ length: 6 }, () => write(chain, new ChainMirror(chain), relay) && relay.items.size);
    expect(sizes).toEqual([2, 4, 6, 8, 9, false]);
  });

  test('keeps a restored device from using a serial or a count again', () => {
    const chain = newChain();
    chain.add(draft([ann]), 100);
    chain.update({ sent: 1 });
    const mirror = new ChainMirror(chain);
    expect(mirror.reconcile({ last: 100, mark: 'epoch.1' }, () => 'new', 100)).toBe(false);
    expect(mirror.reconcile({ last: 300, mark: 'epoch.4' }, () => 'new', 100)).toBe(true);
    chain.add(draft([ann]), 100);
    expect([chain.head.serial, slotsIn(chain)[1]]).toEqual([301, { ann: 5 }]);
    expect(mirror.next({ last: 300, mark: 'epoch.4' })).toMatchObject({ after: null, mark: 'new.2' });
  });

  test('lets no relay use up the serials or the counts', () => {
    const chain = newChain();
    chain.add(draft([ann]), 100);
    new ChainMirror(chain).reconcile({ last: 2 ** 53 - 1, mark: `epoch.${10 ** 14}` }, () => 'new', 100);
    expect([chain.head.serial, chain.head.readers[0]![1]]).toEqual([100, 4_097]);
  });
});

describe('a reader', () => {
  const reference = (number: number): ReferenceEntry => {
    const id = new Uint8Array(Uint32Array.of(number, 0, 0, 0).buffer);
    return { type: 'reference', id, hops: 1, key: id };
  };

  test.each([
    [6, 0],
    [9, 3],
    [FRESH + 9, 0],
    [5, 1],
  ])('that has count 5 finds before count %i a gap of %i', (count, gap) => {
    expect(gapBefore({ ...newPosition(), count: 5 }, { serial: 1, count, content: new Uint8Array(0) }, [])).toBe(gap);
  });

  test('asks once for an absent body, and gives up the oldest beyond its bound', () => {
    const position = newPosition();
    want(position, [reference(0)], 0);
    const { again } = position;
    want(position, [reference(0)], 5);
    expect(position.again).toBe(again);
    const more = Array.from({ length: MAX_WANTED }, (_, at) => reference(at + 1));
    expect([again?.hasGap, want(position, more, 5), position.again?.hasGap]).toEqual([false, 1, true]);
  });
});

describe('contacts', () => {
  const secret = new Uint8Array(32);
  const newContacts = (keepers: readonly PeerId[] = []) => new Contacts([], { keepers }, () => undefined);
  const hello = { secret, has: false, knows: false, tokens: [], answers: [] };

  test('fall silent after three introductions', () => {
    const sides = [newContacts(), newContacts()] as const;
    let posted = 0;
    for (let turn = 0; turn < 10; turn += 1) {
      const [from, to] = turn % 2 === 0 ? sides : [sides[1], sides[0]];
      const content = from.introductionFor(bob, secret, [], false);
      if (content === undefined) continue;
      from.posted(bob, from.of(bob), true);
      to.received(bob, content, []);
      posted += 1;
    }
    expect([posted, ...sides.map((side) => side.of(bob).hasOurs)]).toEqual([3, true, true]);
  });

  test('answer once more when a pal whose records date from 0.7 first says where it reads', () => {
    const contacts = newContacts();
    const answers = [{}, {}, { at: [], atMs: 1 }, { at: [], atMs: 1 }].map((fields) => {
      const content = { ...hello, has: true, knows: true, ...fields };
      contacts.received(bob, content, []);
      contacts.located(bob, content, 'relay' as PeerId);
      const answer = contacts.introductionFor(bob, secret, [], false);
      contacts.posted(bob, contacts.of(bob), true);
      return answer !== undefined;
    });
    expect(answers).toEqual([true, false, true, false]);
  });

  test('fall silent when their introductions cross each time', () => {
    const sides = [newContacts(), newContacts()];
    const rounds = Array.from({ length: 10 }, () => {
      const posts = sides.map((side) => ({
        contact: side.of(bob),
        content: side.introductionFor(bob, secret, [], false),
      }));
      for (const [at, side] of sides.entries()) {
        const { content } = posts[1 - at]!;
        if (content !== undefined) side.received(bob, content, []);
        side.posted(bob, posts[at]!.contact, true);
      }
      return posts.filter(({ content }) => content !== undefined).length;
    });
    expect([rounds.indexOf(0), ...sides.map((side) => side.of(bob).hasOurs)]).toEqual([3, true, true]);
  });

  test('ignore an earlier list of relays that a second relay delivers late', () => {
    const contacts = newContacts([ray]);
    contacts.received(ann, { ...hello, has: true }, []);
    const isReader = (
      [
        [ray, 1],
        [cat, 3],
        [ray, 2],
      ] as const
    ).map(([keeper, atMs]) => {
      contacts.located(ann, { ...hello, at: [[keeper, 'id']], atMs }, ray);
      return contacts.isReader(ann);
    });
    expect(isReader).toEqual([true, false, false]);
  });

  test('hold the secrets of few strangers, follow them last, and push out no pal', () => {
    const contacts = newContacts();
    contacts.review(new Set([ann]), 0, 0 as ConfirmedTime);
    contacts.received(ann, hello, []);
    for (let at = 0; at <= MAX_STRANGERS; at += 1) contacts.received(`${at}` as PeerId, hello, []);
    expect([contacts.all.size, [...contacts.followed(() => false).keys()].slice(0, 2)]).toEqual([
      MAX_STRANGERS + 1,
      [ann, '1'],
    ]);
  });

  test('follow a former pal for as long as its pokes last', () => {
    const contacts = newContacts();
    contacts.received(ann, hello, []);
    contacts.review(new Set([ann]), 0, 0 as ConfirmedTime);
    const isFollowed = [5, 5 + STANDING_MS, 6 + STANDING_MS].map((nowMs) => {
      contacts.review(new Set(), nowMs, nowMs as ConfirmedTime);
      return contacts.followed(() => false).has(ann);
    });
    expect(isFollowed).toEqual([true, true, false]);
  });
});

describe('references to bodies', () => {
  const [first, second] = [new Uint8Array(16), new Uint8Array(16).fill(1)];

  test('keep an own upload, and prefer a checked one of a friend', () => {
    const references = new BodyReferences([['own', { key: first, untilMs: 1, upload: 'stored' }]], () => undefined);
    for (const id of ['own', 'checked', 'unchecked']) {
      references.learn(id, first, false, 0);
      references.learn(id, second, id !== 'unchecked', 0);
    }
    expect(['own', 'checked', 'unchecked'].map((id) => references.of(id)?.key)).toEqual([first, second, first]);
  });

  test('never forget an own upload to make room', () => {
    const references = new BodyReferences([['own', { key: first, untilMs: 1, upload: 'stored' }]], () => undefined);
    for (let at = 0; at <= MAX_FOREIGN; at += 1) references.learn(`${at}`, first, false, 0);
    expect([references.ids.length, references.of('0'), references.expire(1 as ConfirmedTime)]).toEqual([
      MAX_FOREIGN + 1,
      undefined,
      ['own'],
    ]);
  });
});
