/** An answer of `onWatch` goes no further than the message that it repeats. */
import { describe, expect, test } from '@jest/globals';
import { bufferCount, concatMap, delayWhen, firstValueFrom, map, mergeMap, of, pipe, Subject } from 'rxjs';
import * as z from 'zod';
import {
  defineMarks,
  save,
  withGossip,
  type Agent,
  type Effect,
  type Effects,
  type GossipApp,
} from '../../../src/index.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { befriend } from '../../support/nodes.ts';
import { FAMILY, NOTE, Player, Table, type Note } from './table.ts';

/** Saves each note, and offers all to a subscriber. It keeps the note `boom` in RAM, and fails. */
class Archivist extends Player {
  rule: unknown = { ...NOTE, repeat: true };
  /** The form in which `onAgent` returns its effect. */
  form = (effect: Effect): Effects => effect;
  offer = (note: Note): [Note, 'own'?] => [note];
  readonly #unsaved: Note[] = [];

  override async run(): Promise<void> {
    const marks = defineMarks({ note: this.rule as (data: unknown) => Note });
    const agent: Agent = {
      onPoke: ({ mark, data }) => [
        save((data as Note).text, data),
        ...(mark === 'share' ? [marks.invent('note', data as Note)] : []),
      ],
      onAgent: (wire, sign) => {
        const heard = marks.heard(wire, sign);
        if (heard?.mark !== 'note') return undefined;
        this.got.push(heard.data.text);
        if (heard.data.text !== 'boom') return this.form(save(heard.data.text, heard.data));
        this.#unsaved.push(heard.data);
        throw new Error('boom');
      },
      onWatch: (_, { saved }) =>
        ([...saved.values(), ...this.#unsaved] as Note[]).map((note) => marks.answer('note', ...this.offer(note))),
    };
    this.app = (await this.node.run('chat', withGossip(agent, { marks, ...this.sharing }))) as unknown as GossipApp;
    this.app.events$.subscribe((event) => this.events.push(event));
  }

  get texts(): readonly string[] {
    return [...new Set(this.got)].sort();
  }
}

/** Only Ann and Bob are friends yet. */
async function archivists(
  changes: Partial<Pick<Archivist, 'rule' | 'form' | 'offer'>> & { readonly sharing?: object } = {},
) {
  const table = Object.assign(new Table(), { keepers: [] });
  const make = (name: string): Archivist => Object.assign(new Archivist(name), { options: table.options }, changes);
  const [ann, bob, cat, dan] = [make('ann'), make('bob'), make('cat'), make('dan')];
  for (const one of [ann, bob, cat, dan]) await table.come(one);
  await table.after(befriend(ann.node, bob.node));
  return { table, ann, bob, cat, dan };
}

describe('hops', () => {
  const rule = z.object({ text: z.string(), tags: z.array(z.string()).default([]) });

  test.each([true, false])('a default in the schema adds no hop (durable: %s)', async (durable) => {
    const { table, ann, bob, cat } = await archivists({ rule, sharing: { hops: 1, durable } });
    await table.after(ann.app.poke('share', { text: 'of Ann' }), bob.app.poke('share', { text: 'of Bob' }));
    await table.restart(bob);
    await table.after(befriend(bob.node, cat.node));
    expect([bob.texts.includes('of Ann'), cat.texts]).toEqual([true, ['of Bob']]);
  });

  test('under `durable: false`, a restart adds none to a message that `incoming` has delayed', async () => {
    const incoming = concatMap((message) => Promise.resolve(message));
    const { table, ann, bob, cat } = await archivists({ rule, sharing: { hops: 1, durable: false, incoming } });
    await table.after(ann.app.poke('share', { text: 'of Ann' }));
    await table.restart(bob);
    await table.after(befriend(bob.node, cat.node));
    expect([bob.texts, cat.texts]).toEqual([['of Ann'], []]);
  });

  test('under `durable: false`, a restart adds none to a message that an Observable has saved', async () => {
    const form = (effect: Effect): Effects => of(effect);
    const { table, ann, bob, cat } = await archivists({ rule, form, sharing: { hops: 1, durable: false } });
    await table.after(ann.app.poke('share', { text: 'of Ann' }));
    // Her answer would remind Bob of the hops.
    await table.after(ann.app.close());
    await table.restart(bob);
    await table.after(befriend(bob.node, cat.node));
    expect([bob.texts, cat.texts]).toEqual([['of Ann'], []]);
  });

  test.each([
    [2, []],
    [3, ['of Ann']],
  ])('a changed message keeps those that it has left of %i', async (hops, atDan) => {
    const { table, ann, bob, cat, dan } = await archivists({ rule, sharing: { hops } });
    await table.after(ann.app.poke('share', { text: 'of Ann' }));
    await table.after(befriend(bob.node, cat.node));
    await table.after(befriend(cat.node, dan.node));
    expect([cat.texts, dan.texts]).toEqual([['of Ann'], atDan]);
  });

  test('a later copy with more hops counts for the changed message', async () => {
    const { table, ann, bob, cat, dan } = await archivists({ rule, sharing: { hops: 2 } });
    await table.after(befriend(bob.node, cat.node));
    await table.after(ann.app.poke('share', { text: 'of Ann' }));
    await table.after(befriend(ann.node, cat.node));
    await table.after(befriend(cat.node, dan.node));
    expect(dan.texts).toEqual(['of Ann']);
  });

  test.each([true, false])('a handler that fails adds no hop (durable: %s)', async (durable) => {
    const { table, ann, bob, cat } = await archivists({ rule, sharing: { hops: 1, durable } });
    await table.after(ann.app.poke('share', { text: 'boom' }), bob.app.poke('share', { text: 'of Bob' }));
    await table.after(befriend(bob.node, cat.node));
    expect([bob.texts.includes('boom'), cat.texts]).toEqual([true, ['of Bob']]);
  });

  test('an update whose schema drops a field adds no hop', async () => {
    const { table, ann, bob, cat } = await archivists({ rule, sharing: { hops: 1 } });
    const tagged = { text: 'of Ann', tags: ['old'] };
    await table.after(ann.app.poke('share', tagged), bob.app.poke('share', { text: 'of Bob' }));
    bob.rule = z.object({ text: z.string() });
    await table.restart(bob);
    await table.after(befriend(bob.node, cat.node));
    expect(cat.texts).toEqual(['of Bob']);
  });

  test.each([
    ['all fields', { tags: z.array(z.string()), seen: z.boolean() }, {}],
    ['one more field', { tags: z.array(z.string()) }, {}],
    ['all fields of a signed mark', { tags: z.array(z.string()), seen: z.boolean() }, { signed: true }],
  ])('an update whose schema keeps %s leaves a message without hops at home', async (_, fields, options) => {
    const schema = z.object({ text: z.string() });
    const { table, bob, cat } = await archivists({ rule: { schema, ...options } });
    await table.after(bob.app.poke('share', { text: 'public', tags: [], seen: true }));
    await table.after(bob.app.configure({ hops: 0 }));
    await table.after(bob.app.poke('share', { text: 'private', tags: [], seen: true }));
    await table.after(bob.app.configure({ hops: 1 }));
    bob.rule = { schema: schema.extend(fields), ...options };
    await table.restart(bob);
    await table.after(befriend(bob.node, cat.node));
    expect(cat.texts).toEqual(['public']);
  });

  test('so does an update of an agent that saves nothing', async () => {
    const { table, ann, bob } = await archivists({ rule });
    const note = { text: 'private', tags: [] };
    const version = (schema: z.ZodType<object>, notes: readonly object[]): Agent => {
      const marks = defineMarks({ note: schema });
      const onWatch = () => notes.map((one) => marks.answer('note', one, 'own'));
      return withGossip({ onPoke: () => marks.invent('note', note), onWatch }, { marks });
    };
    await table.replace(bob, version(z.object({ text: z.string() }), []));
    await table.after(bob.app.configure({ hops: 0 }), bob.app.poke('note'), bob.app.configure({ hops: 1 }));
    await table.replace(bob, version(rule, [note, { text: 'public' }]));
    expect(ann.texts).toEqual(['public']);
  });

  test('signed answers that `outgoing` has left unchanged keep their author and hops', async () => {
    const { table, bot, ann, cat } = await Table.seated('link', (one) => (one.sharing = { hops: 2 }));
    const marks = defineMarks({ line: { schema: String, signed: true, repeat: true } });
    const answers: ReturnType<typeof marks.answer>[] = [];
    const agent: Agent = {
      onAgent: (wire, sign) => {
        const heard = marks.heard(wire, sign);
        if (heard?.mark === 'line') answers.push(marks.answer('line', heard.data, heard.signature));
      },
      onWatch: () => answers,
    };
    const outgoing = pipe(
      bufferCount<{ mark: string; data: unknown }>(2),
      mergeMap((pair) => pair.map((one) => ({ ...one }))),
    );
    await table.replace(bot, withGossip(agent, { marks, outgoing } as never));
    await table.after(ann.app.publish('line', 'near', 1), ann.say('far'));
    const lines: unknown[] = [];
    const dan = await table.add('dan', (one) => (one.onLine = (text, { by }) => lines.push([text, by])));
    await table.after(befriend(bot.node, dan.node));
    expect([lines, cat.got]).toEqual([[['far', ann.id]], ['far']]);
  });

  test('`hops: 0` from `outgoing` holds an answer back', async () => {
    const outgoing = map((message: { data: Note }) =>
      message.data.text === 'private' ? { ...message, hops: 0 } : message,
    );
    const { table, bob, cat } = await archivists({ rule: { schema: rule, repeat: true }, sharing: { outgoing } });
    await table.after(bob.app.poke('share', { text: 'private' }), bob.app.poke('share', { text: 'public' }));
    await table.after(befriend(bob.node, cat.node));
    expect(cat.texts).toEqual(['public']);
  });
});

describe('an answer that repeats no known message', () => {
  const schema = z.object({ text: z.string() });
  const HOPS_UNKNOWN = { error: { value: 'hops-unknown', message: expect.stringContaining("'own'") } };

  /** Ann and Bob share a note each, and Bob keeps one. Then Cat becomes his friend, and Dan hers. */
  async function inARow(changes: Parameters<typeof archivists>[0]) {
    const { table, ann, bob, cat, dan } = await archivists(changes);
    await table.after(...[ann, bob].map((one) => one.app.poke('share', { text: `of ${one.name}` })));
    await table.leave(ann);
    await table.restart(bob);
    await table.after(befriend(bob.node, cat.node));
    await table.after(befriend(cat.node, dan.node));
    return { table, bob, cat, dan };
  }

  test.each([
    [1, ['of bob']],
    [2, ['of ann', 'of bob']],
  ])('is found by its data under `repeat`, and gains no hop (%d)', async (hops, atCat) => {
    const { bob, cat, dan } = await inARow({ rule: { schema, repeat: true }, sharing: { hops } });
    expect([cat.texts, dan.texts, named(bob, 'answer-dropped')]).toEqual([atCat, [], []]);
  });

  test.each([
    [1, {}],
    [2, {}],
    [2, { repeat: true }],
  ])("is refused if it would sign a friend's data anew (%d hops, %j)", async (hops, rule) => {
    const { bob, cat } = await inARow({ rule: { schema, signed: true, ...rule }, sharing: { hops } });
    expect(cat.texts).toEqual(['of bob']);
    expect(named(bob, 'answer-dropped')).toContainEqual(expect.objectContaining({ peer: cat.id, count: 1 }));
  });

  test("is refused once its mark has had a message without hops left, unless the app says `'own'`", async () => {
    const offer = ({ text }: Note): [Note, 'own'?] => [
      { text: `${text}!` },
      text === 'of bob' ? 'own' : (undefined as never),
    ];
    const { bob, cat } = await inARow({ rule: schema, offer, sharing: { hops: 1 } });
    expect(cat.texts).toEqual(['of bob!']);
    expect(named(bob, 'answer-dropped').at(-1)).toMatchObject(HOPS_UNKNOWN);
  });

  test('is refused under the new name that an update gives its mark', async () => {
    const { table, ann, bob, cat } = await archivists({ rule: schema, sharing: { hops: 1 } });
    await table.after(ann.app.poke('share', { text: 'of ann' }));
    const marks = defineMarks({ renamed: schema });
    await table.replace(bob, withGossip({ onWatch: () => marks.answer('renamed', { text: 'of ann' }) }, { marks }));
    await table.after(befriend(bob.node, cat.node));
    expect(named(bob, 'answer-dropped').at(-1)).toMatchObject({ peer: cat.id, ...HOPS_UNKNOWN });
  });

  test('is refused if it may be an own message with `hops: 0` that `outgoing` has stamped', async () => {
    let stamp = 0;
    const outgoing = map((one: { data: Note }) => ({ ...one, data: { text: `${one.data.text} ${(stamp += 1)}` } }));
    const { table, bob, cat } = await archivists({ rule: schema, sharing: { outgoing } });
    await table.after(bob.app.poke('keep', { text: 'mine' }), bob.app.publish('note', { text: 'mine' }, 0));
    await table.after(befriend(bob.node, cat.node));
    expect(cat.texts).toEqual([]);
    expect(named(bob, 'answer-dropped').at(-1)).toMatchObject(HOPS_UNKNOWN);
  });

  test.each(['secret', 'boom'])("Ann's note `%s` for her family does not reach Bob's", async (text) => {
    const { table, ann, bob, cat } = await archivists();
    await table.after(befriend(bob.node, cat.node));
    await table.after(ann.node.pals.meet(bob.id, ['family']), bob.node.pals.meet(cat.id, ['family']));
    bob.offer = (note) => (note.text === 'welcome' ? [note, 'own'] : [note]);
    await table.after(
      ann.app.poke('share', { text, for: FAMILY }),
      bob.app.poke('keep', { text: 'welcome', for: FAMILY }),
    );
    await table.leave(ann);
    await table.restart(bob);
    await table.pass(60_000);
    expect([cat.texts, named(bob, 'answer-dropped')]).toEqual([['welcome'], []]);
  });
});

test.each(['link', 'outbox'] as const)(
  'answers that `outgoing` delays go to their subscriber alone (%s)',
  async (way) => {
    const { table, bot, ann, cat } = await Table.seated(way);
    const [marks, gate] = [defineMarks({ note: { schema: NOTE.schema, repeat: true } }), new Subject<void>()];
    const agent: Agent = {
      onWatch: (_, { src }) => (src === ann.id ? ['a', 'b'].map((text) => marks.answer('note', { text }, 'own')) : []),
    };
    await table.replace(bot, withGossip(agent, { marks, outgoing: delayWhen(() => gate) }));
    gate.next();
    await table.pass(60_000);
    expect([ann.got, cat.got, named(bot, 'operator-dropped')]).toEqual([['a', 'b'], [], []]);
  },
);

test('`marks.answer` fails a watch of any other path', async () => {
  const { table, bot } = await Table.seated();
  const marks = defineMarks({ note: NOTE.schema });
  await table.replace(bot, withGossip({ onWatch: () => marks.answer('note', { text: 'for friends' }) }, { marks }));
  await expect(table.until(firstValueFrom(bot.app.watch('/status')))).rejects.toMatchObject({
    code: 'HEARSAY_BAD_EFFECT',
  });
});
