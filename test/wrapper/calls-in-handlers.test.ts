/** An agent's handler can await `publish` and `configure`, and the app's calls keep the program's order. */
import { describe, expect, test } from '@jest/globals';
import { concatMap } from 'rxjs';
import { defineMarks, save, withGossip, type Agent, type Effects, type GossipApp } from '../../src/gossip.ts';
import type { Message } from '../../src/wrapper/intercept/operator-types.ts';
import { named } from '../extensions/outbox/visitors.ts';
import { NOTE, Table, type Player } from './addressed/table.ts';

const marks = defineMarks({ note: { ...NOTE, repeat: true }, line: { schema: String, signed: true, repeat: true } });
const note = (text: string) => ({ text, for: {} });
const returned = (text: string) => marks.invent('note', note(text));
const said = (app: GossipApp, text: string) => app.publish('note', note(text));

type Handler = (bot: Player) => Effects;

/** The bot runs `handle` at a poke, or at Ann's line. Cat is its family. */
async function botWith(handle: Handler, options: object = {}, around = (agent: Agent): Agent => agent) {
  const seats = await Table.seated('link', (one) => (one.sharing = { hops: 1 }));
  const { table, bot, ann, cat } = seats;
  await table.after(bot.node.pals.meet(cat.id, ['family']));
  const agent: Agent = {
    onPoke: ({ mark }) => (mark === 'go' ? handle(bot) : returned(mark)),
    onAgent: (wire, sign) => (marks.heard(wire, sign) === undefined ? undefined : handle(bot)),
    onPeek: (_, { saved }) => saved.get('done'),
  };
  await table.replace(bot, around(withGossip(agent, { marks, ...options })));
  const causes = { 'a poke': () => bot.app.poke('go'), "a friend's message": () => ann.say('go') };
  return { ...seats, causes };
}

describe.each(['a poke', "a friend's message"] as const)('the handler of %s', (cause) => {
  const later = concatMap(async (one: Message) => one);
  const waitingWrapper = (agent: Agent): Agent => ({
    ...agent,
    onPoke: (command, bowl) => Promise.resolve().then(() => agent.onPoke?.(command, bowl) as never),
  });

  test.each<[string, object, ((agent: Agent) => Agent)?]>([
    ['', {}, undefined as never],
    [', beside an asynchronous `outgoing`', { outgoing: later }, undefined as never],
    [', inside a wrapper that makes each poke wait', {}, waitingWrapper],
  ])('awaits two calls of `publish`, and its own message follows them%s', async (_, options, around) => {
    const handle: Handler = async ({ app }) => {
      await said(app, 'first');
      await said(app, 'second');
      return [save('done', true), returned('third')];
    };
    const { table, bot, ann, causes } = await botWith(handle, options, around);
    await table.after(causes[cause]());
    expect([ann.got, bot.app.peek('/'), named(bot, 'failed')]).toEqual([['first', 'second', 'third'], true, []]);
  });

  test('awaits `configure` between two messages', async () => {
    const { table, ann, cat, causes } = await botWith(async ({ app }) => {
      await said(app, 'goodbye');
      await app.configure({ tell: { label: 'family' } });
      return returned('secret');
    });
    await table.after(causes[cause]());
    expect([ann.got, cat.got]).toEqual([['goodbye'], ['goodbye', 'secret']]);
  });

  test('awaits neither, and its returned message still follows both', async () => {
    const { table, ann, cat, causes } = await botWith(({ app }) => {
      void said(app, 'goodbye');
      void app.configure({ tell: { label: 'family' } });
      return returned('secret');
    });
    await table.after(causes[cause]());
    expect([ann.got, cat.got]).toEqual([['goodbye'], ['goodbye', 'secret']]);
  });

  test('awaits a block between two calls of `publish`', async () => {
    const { table, ann, cat, causes } = await botWith(async ({ app, node }) => {
      void said(app, 'goodbye');
      void node.pals.block(ann.id);
      await said(app, 'secret');
    });
    await table.after(causes[cause]());
    expect([ann.got, cat.got]).toEqual([['goodbye'], ['goodbye', 'secret']]);
  });

  test('goes on after a `publish` that rejects', async () => {
    const { table, ann, causes } = await botWith(
      ({ app }) => app.publish('unknown', 1).then(undefined, ({ code }: { code: string }) => returned(code)) as Effects,
    );
    await table.after(causes[cause]());
    expect(ann.got).toEqual(['HEARSAY_UNKNOWN_MARK']);
  });
});

describe('a `publish` from outside', () => {
  async function whileWaiting(cause: 'a poke' | "a friend's message", calls: (app: GossipApp) => Promise<unknown>[]) {
    const { promise: gate, resolve: open } = Promise.withResolvers<void>();
    const { table, bot, ann, causes } = await botWith(() => gate.then(() => returned('of the handler')));
    const all = [causes[cause]()];
    await table.pass(1_000);
    all.push(...calls(bot.app));
    await table.pass(1_000);
    open();
    await table.after(...all);
    return ann.got;
  }

  test("passes the handler of a friend's message", async () => {
    expect(await whileWaiting("a friend's message", (app) => [said(app, 'call')])).toEqual(['call', 'of the handler']);
  });

  test('passes no earlier poke, whether its handler waits or has yet to run', async () => {
    expect(await whileWaiting('a poke', (app) => [said(app, 'call')])).toEqual(['of the handler', 'call']);
    const got = await whileWaiting("a friend's message", (app) => [app.poke('poke'), said(app, 'call')]);
    expect(got).toEqual(['of the handler', 'poke', 'call']);
  });
});
