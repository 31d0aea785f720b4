/** An answer of `onWatch` goes no further than the message that it repeats. */
import { describe, expect, test } from '@jest/globals';
import { bufferCount, concatMap, map, mergeMap, of, pipe } from 'rxjs';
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
import { FAMILY, NOTE, only, Player, Table, type Note } from './table.ts';

/** Saves each note, and offers all to a subscriber. It keeps the note `boom` in RAM, and fails. */
class Archivist extends Player {
  rule: unknown = { ...NOTE, repeat: true };
  /** The form in which `onAgent` returns its effect. */
  form = (effect: Effect): Effects => effect;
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
        [...saved.values(), ...this.#unsaved].map((note) => marks.answer('note', note as Note)),
    };
    this.app = (await this.node.run('chat', withGossip(agent, { marks, ...this.sharing }))) as unknown as GossipApp;
    this.app.events$.subscribe((event) => this.events.push(event));
  }

  get texts(): readonly string[] {
    return [...new Set(this.got)].sort();
  }
}

/** Only Ann and Bob are friends yet. */
async function archivists(changes: Partial<Pick<Archivist, 'rule' | 'form'>> & { readonly sharing?: object } = {}) {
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
      const onWatch = () => notes.map((one) => marks.answer('note', one));
      return withGossip({ onPoke: () => marks.invent('note', note), onWatch }, { marks });
    };
    await table.replace(bob, version(z.object({ text: z.string() }), []));
    await table.after(bob.app.configure({ hops: 0 }), bob.app.poke('note'), bob.app.configure({ hops: 1 }));
    await table.replace(bob, version(rule, [note, { text: 'public' }]));
    expect(ann.texts).toEqual(['public']);
  });

  test('signed answers that `outgoing` has only rebuilt keep their author and hops', async () => {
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
      mergeMap((pair) => pair.map(({ mark, data }) => ({ mark, data }))),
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

describe('labels', () => {
  /** Bob is in Ann's family, and Cat in Bob's. Cat subscribes anew after `send`. */
  async function twoFamilies(send: (ann: Archivist, bob: Archivist, cat: Archivist) => Promise<unknown>[]) {
    const { table, ann, bob, cat } = await archivists();
    await table.after(befriend(bob.node, cat.node));
    await table.after(ann.node.pals.meet(bob.id, ['family']), bob.node.pals.meet(cat.id, ['family']));
    await table.after(...send(ann, bob, cat));
    await table.leave(ann);
    await table.restart(bob);
    await table.pass(60_000);
    return { bob, cat };
  }

  test.each(['secret', 'boom'])("Ann's note `%s` for her family does not reach Bob's", async (text) => {
    const { bob, cat } = await twoFamilies((ann, bob, cat) => [
      ann.app.poke('share', { text, for: FAMILY }),
      bob.app.poke('keep', { text: 'by name', for: only(cat) }),
      bob.app.poke('keep', { text: 'for all', for: {} }),
    ]);
    expect(cat.texts).toEqual(['by name', 'for all']);
    expect(named(bob, 'answer-dropped').at(-1)).toMatchObject({
      peer: cat.id,
      count: 1,
      error: { value: 'foreign-label', message: expect.stringContaining('`note`') },
    });
  });

  test('a bot that has only received messages without a label still greets one', async () => {
    const { bob, cat } = await twoFamilies((ann, bob) => [
      ann.app.poke('share', { text: 'for Bob', for: only(bob) }),
      bob.app.poke('keep', { text: 'welcome', for: FAMILY }),
    ]);
    expect([bob.texts, cat.texts, named(bob, 'answer-dropped')]).toEqual([['for Bob'], ['welcome'], []]);
  });
});
