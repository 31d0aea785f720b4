import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import * as Y from 'yjs';
import { nextPart, type PartLimits } from '../../../src/integrations/yjs/update-splitter.ts';

const LIMITS: PartLimits = { maxBytes: 200, maxValueBytes: 2_000 };

/** Gives a document everything that another one has, part by part. @returns the sizes of the parts */
function bring(to: Y.Doc, from: Y.Doc, limits: PartLimits = LIMITS): number[] {
  const sizes: number[] = [];
  const stateOf = (doc: Y.Doc): string => Buffer.from(Y.encodeSnapshot(Y.snapshot(doc))).toString('hex');
  for (let before = ''; before !== stateOf(to);) {
    before = stateOf(to);
    const { update } = nextPart(Y, from, Y.encodeStateVector(to), limits);
    Y.applyUpdate(to, update);
    expect([to.store.pendingStructs, to.store.pendingDs]).toEqual([null, null]);
    sizes.push(update.length);
  }
  return sizes.slice(0, -1);
}

const contentOf = (doc: Y.Doc): unknown => [
  doc.getText('text').toDelta(),
  doc.getArray('list').toJSON(),
  doc.getMap('map').toJSON(),
];

type Step = readonly [who: number, what: number, at: number, size: number];

/** What three people do, who see each other's changes now and then. */
function write(docs: readonly Y.Doc[], [who, what, at, size]: Step): void {
  const doc = docs[who]!;
  const text = doc.getText('text');
  const list = doc.getArray<unknown>('list');
  const [place, item] = [at % (text.length + 1), at % (list.length + 1)];
  const acts = [
    () => text.insert(place, '👩a'.repeat(size)),
    () => text.delete(place, Math.min(size, text.length - place)),
    () => text.format(place, Math.min(size, text.length - place), { bold: size % 2 === 0 || null }),
    () =>
      list.insert(
        item,
        Array.from({ length: size }, (_, i) => ({ i })),
      ),
    () => list.insert(item, [new Y.Text('in a list'), new Y.Map([['a', size]])]),
    () => list.delete(item, Math.min(size, list.length - item)),
    () => doc.getMap('map').set(String(at % 3), 'v'.repeat(size)),
    () => {
      const inner = list.get(item);
      if (inner instanceof Y.Text) inner.insert(0, 'more');
      if (inner instanceof Y.Map) inner.set(String(who), size);
    },
    () => Y.applyUpdate(doc, Y.encodeStateAsUpdate(docs[at % docs.length]!)),
  ];
  acts[what % acts.length]!();
}

describe('parts of a difference', () => {
  test('parts bring everything, whatever people did, and none of them waits for another', async () => {
    const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(8), fc.nat(200), fc.integer({ min: 1, max: 120 })), {
      maxLength: 40,
    });
    await fc.assert(
      fc.property(steps, fc.nat(40), fc.boolean(), (all, seen, gc) => {
        const docs = [1, 2, 3].map((clientID) => Object.assign(new Y.Doc({ gc }), { clientID }));
        const late = new Y.Doc();
        all.forEach((step, i) => {
          write(docs, step);
          if (i === seen) Y.applyUpdate(late, Y.encodeStateAsUpdate(docs[0]!));
        });
        late.getText('text').insert(0, 'what the others lack');
        for (const doc of docs) {
          bring(late, doc);
          const expected = new Y.Doc();
          for (const update of [late, doc].map((each) => Y.encodeStateAsUpdate(each))) Y.applyUpdate(expected, update);
          expect(contentOf(late)).toEqual(contentOf(expected));
        }
      }),
      { numRuns: 300 },
    );
  });

  test('what somebody puts into a list of another person comes after that list', () => {
    const [ann, bob] = [1, 2].map((clientID) => Object.assign(new Y.Doc(), { clientID })) as [Y.Doc, Y.Doc];
    ann.getText('text').insert(0, 'hello');
    Y.applyUpdate(bob, Y.encodeStateAsUpdate(ann));
    bob.getText('other').insert(0, 'x'.repeat(5_000));
    bob.getMap('map').set('list', new Y.Array());
    Y.applyUpdate(ann, Y.encodeStateAsUpdate(bob));
    (ann.getMap('map').get('list') as Y.Array<string>).push(['milk']);
    const late = new Y.Doc();
    bring(late, ann);
    expect(late.getMap('map').toJSON()).toEqual({ list: ['milk'] });
  });

  test('one long text is divided, but no sign in it', () => {
    const [from, to] = [new Y.Doc(), new Y.Doc()];
    from.getText('text').insert(0, 'a👩'.repeat(10_000));
    const sizes = bring(to, from, { maxBytes: 2_000, maxValueBytes: 10_000 });
    expect(Math.max(...sizes)).toBeLessThan(5_000);
    expect(to.getText('text').toString()).toBe('a👩'.repeat(10_000));
  });

  test('a value that is too large is left out, and everything else arrives', () => {
    const [from, to] = [new Y.Doc(), new Y.Doc()];
    from.getMap('map').set('film', new Uint8Array(3_000));
    const other = new Y.Doc();
    other.getText('text').insert(0, 'hello');
    Y.applyUpdate(from, Y.encodeStateAsUpdate(other));
    bring(to, from);
    expect(contentOf(to)).toEqual([[{ insert: 'hello' }], [], {}]);
    expect(nextPart(Y, from, Y.encodeStateVector(to), LIMITS).isTooLarge).toBe(true);
  });

  test('somebody who lacks nothing but a deletion gets it', () => {
    const [from, to] = [new Y.Doc(), new Y.Doc()];
    from.getText('text').insert(0, 'hello');
    bring(to, from);
    from.getText('text').delete(0, 5);
    expect([bring(to, from).length, to.getText('text').toString()]).toEqual([1, '']);
  });
});
