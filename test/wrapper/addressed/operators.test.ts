/** `outgoing` and `incoming` change neither a message's readers nor the effect of a block. */
import { describe, expect, test } from '@jest/globals';
import { bufferCount, concatMap, identity, mergeAll, pipe, Subject, zipWith, map } from 'rxjs';
import { defineMarks, handlers, withGossip, type Agent, type PeerId } from '../../../src/gossip.ts';
import type { Message } from '../../../src/wrapper/intercept/operator-types.ts';
import { MAX_WAITING } from '../../../src/wrapper/intercept/unanswered-inputs.ts';
import { circleOf } from '../../node/core/circle.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { NOTE, only, Table, type Note } from './table.ts';

const inPairs = pipe(bufferCount<Message>(2), mergeAll());
const LONG_BURST = Array.from({ length: MAX_WAITING + 20 }, (_, at) => `line ${at}`);
const rebuilding = (wait: Promise<unknown>) =>
  concatMap(({ mark, data }: Message) => wait.then(() => ({ mark, data })));
const copying = (wait: Promise<unknown>) =>
  concatMap((one: Message) => wait.then(() => ({ ...one, data: JSON.parse(JSON.stringify(one.data)) as unknown })));

function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

describe('an `audience` that reads the selected chat', () => {
  async function withSelection() {
    const chat: { selected: PeerId | undefined } = { selected: undefined };
    const audience = () => (chat.selected === undefined ? {} : { to: [{ person: chat.selected }] });
    const note = { schema: (data: unknown) => ({ text: (data as Note).text }), audience };
    const marks = defineMarks({
      line: { schema: String, signed: true, repeat: true },
      note: { ...note, repeat: true },
    });
    return { ...(await Table.seated('link', (one) => (one.sharing = { hops: 1 }))), chat, note, marks };
  }

  test("runs before a handler's message waits in `outgoing`", async () => {
    const { table, bot, ann, cat, chat, marks } = await withSelection();
    const release = new Subject<void>();
    const outgoing = pipe(
      zipWith<Message, [void]>(release),
      map(([message]) => message),
    );
    const agent: Agent = { onPoke: () => marks.invent('note', { text: 'for Ann' }) };
    await table.replace(bot, withGossip(agent, { marks, outgoing } as never));
    chat.selected = ann.id;
    await table.after(bot.app.poke('say', null));
    chat.selected = cat.id;
    release.next();
    await table.after();
    expect([ann.got, cat.got]).toEqual([['for Ann'], []]);
  });

  test('runs after each handler of a batch', async () => {
    const { table, bot, ann, cat, chat, marks } = await withSelection();
    const onAgent: Agent['onAgent'] = (wire, sign, { src }) => {
      const heard = marks.heard(wire, sign);
      chat.selected = src;
      return heard?.mark === 'line' ? marks.invent('note', { text: `re ${heard.data}` }) : undefined;
    };
    await table.replace(bot, withGossip({ onAgent }, { marks, incoming: inPairs } as never));
    await table.after(ann.say('Ann'), cat.say('Cat'));
    expect([ann.got, cat.got]).toEqual([['re Ann'], ['re Cat']]);
  });

  test('runs before a sending method that gets an instance of a class', async () => {
    const { table, bot, ann, cat, chat, note } = await withSelection();
    const form = { send: (_: Note): void => void (chat.selected = undefined) };
    const target = handlers(form, { note: { send: 'send' } });
    await table.replace(bot, withGossip(target, { events: { note }, outgoing: identity } as never));
    chat.selected = ann.id;
    form.send(
      new (class {
        text = 'for Ann';
      })(),
    );
    await table.after();
    expect([ann.got, cat.got]).toEqual([['for Ann'], []]);
  });

  test('refuses every rebuilt message of a long burst', async () => {
    const { table, bot, ann, cat, chat, marks } = await withSelection();
    const { opened, open } = gate();
    await table.replace(bot, withGossip({}, { marks, outgoing: rebuilding(opened) } as never));
    chat.selected = ann.id;
    await table.after(...LONG_BURST.map((text) => bot.app.publish('note', { text })));
    chat.selected = cat.id;
    open();
    await table.after();
    expect([ann.got, cat.got, named(bot, 'failed').length]).toEqual([[], [], LONG_BURST.length]);
  });
});

test('an `audience` that reads only the data addresses messages with new data', async () => {
  const { table, bot, ann, cat } = await Table.seated();
  const marks = defineMarks({ note: { ...NOTE, repeat: true } });
  await table.replace(bot, withGossip({}, { marks, outgoing: copying(Promise.resolve()) } as never));
  await table.after(...[ann, cat, ann].map((reader) => bot.whisper('hello', only(reader))));
  expect([ann.got, cat.got, named(bot, 'failed')]).toEqual([['hello', 'hello'], ['hello'], []]);
});

describe('a block drops a message that waits', () => {
  test('at the end of a batch, behind a handler', async () => {
    const { opened, open } = gate();
    const { circle, ann, bob, cat } = await circleOf('ann-bob ann-cat', {
      ann: { incoming: inPairs, handle: () => opened },
    });
    await bob.say('of Bob');
    await circle.pass(1_000);
    await cat.say('of Cat');
    await circle.pass(1_000);
    await circle.until(ann.node.pals.block(cat.id));
    open();
    await circle.pass(5_000);
    expect([ann.heard, ann.told('missed')]).toEqual([['of Bob'], ['blocked 1']]);
  });

  test('in an asynchronous `incoming`', async () => {
    const { opened, open } = gate();
    const { circle, ann, bob, cat } = await circleOf('ann-bob ann-cat', { ann: { incoming: copying(opened) } });
    await cat.say('of Cat');
    await bob.say('of Bob');
    await circle.pass(1_000);
    await circle.until(ann.node.pals.block(cat.id));
    open();
    await circle.pass(5_000);
    expect([ann.heard, ann.told('missed')]).toEqual([['of Bob'], ['blocked 1']]);
  });

  test('for a listener, beyond a close', async () => {
    const { circle, ann, bob, cat } = await circleOf('ann-bob ann-cat', { ann: { form: 'emitter', listens: false } });
    await ann.close();
    await bob.say('of Bob');
    await cat.say('of Cat');
    await ann.start();
    await circle.pass(5_000);
    await circle.until(ann.node.pals.block(cat.id));
    await ann.close();
    await ann.start({ listens: true });
    await circle.pass(2_000);
    expect([ann.heard, ann.told('missed')]).toEqual([['of Bob'], ['blocked 1']]);
  });
});
