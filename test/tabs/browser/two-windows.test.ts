/** Sending from a tab without the node, and `everyTab`. */
import { expect, test } from '@jest/globals';
import { friendOf, holds, inChromium, open, reportsOf, type RoomPage } from './room-page.ts';

declare const { chat, tab, app, heard, senders, reports, state, opens, hasNode }: RoomPage;
declare const navigator: { readonly locks: { query(): Promise<{ pending: unknown[] }> } };
declare const document: { readonly hidden: boolean };
declare const dispatchEvent: (event: Event) => void;

inChromium('a window without the node', () => {
  test.each([true, false])('sends in order, and leaves the node where it is, with durable: %s', async (durable) => {
    const [guest, holder] = [await open({ durable }), await open({ durable })];
    const bob = await friendOf(holder);
    await holds(guest, () => app.status.online.length === 1);
    const results = await guest.run(async () => {
      for (let at = 0; at < 300; at += 1) chat.say(`${at}`);
      const refused = app.publish('other', 1).catch(({ code }: { code: string }) => code);
      return Promise.all([refused, app.publish('line', '300')]);
    });
    await bob.has('300');
    expect(bob.lines).toEqual(Array.from({ length: 301 }, (_, at) => `${at}`));
    expect(results).toEqual(['HEARSAY_UNKNOWN_MARK', expect.stringMatching(/^[0-9a-f]+$/)]);
    expect([await guest.run(() => opens()), await holder.run(() => opens())]).toEqual([1, 1]);
  });

  test('fetches the node from a holder that does not answer, and its line leaves once', async () => {
    const [guest, holder] = [await open(), await open()];
    const bob = await friendOf(holder);
    await holder.setPaused(true);
    await guest.run(() => chat.say('once'));
    await holds(guest, async () => (await navigator.locks.query()).pending.length > 0);
    await holder.setPaused(false);
    await holds(guest, () => hasNode());
    expect(await bob.linesFrom(guest)).toEqual(['once']);
  });

  test.each([
    ['runs another version', { isShouting: true }],
    ['does not run the app', { name: 'other' }],
  ])('fetches the node from a holder that %s', async (_, setup) => {
    const guest = await open();
    const bob = await friendOf(guest);
    await open(setup);
    await guest.run(() => chat.say('softly'));
    expect([await bob.linesFrom(guest), await reportsOf(guest)]).toEqual([['softly'], []]);
  });

  test('hears of a waiting line at the close of its app, and not at a hand-over', async () => {
    const stranded = () => reports.filter(({ name }) => name === 'stranded').length;
    const first = await open();
    await (await friendOf(first)).app.close();
    await first.run(() => app.publish('line', 'waits'));
    const second = await open();
    expect(await first.run(stranded)).toBe(0);
    await second.run(() => app.close());
    expect(await second.run(stranded)).toBe(1);
  });

  test("gives a note the readers of its own page's call", async () => {
    const [guest, holder] = [await open(), await open()];
    const [bob, cat] = [await friendOf(holder), await friendOf(holder)];
    await holder.run((id) => void (state.reader = id), cat.id);
    await guest.run(
      async (first, later) => {
        state.reader = first;
        const sent = app.publish('note', 'for Bob');
        state.reader = later;
        await sent;
      },
      bob.id,
      cat.id,
    );
    expect(await bob.linesFrom(guest)).toEqual(['for Bob']);
    await cat.has('last');
    expect(cat.lines).toEqual(['last']);
  });
});

inChromium('`everyTab`', () => {
  test("shows each window the others' events and the user's own once, and shares one answer", async () => {
    const [guest, holder] = [await open({ everyTab: true }), await open({ everyTab: true })];
    const bob = await friendOf(holder);
    await guest.run(() => chat.say('from the guest'));
    await bob.has('from the guest');
    await bob.say('ping');
    await holds(guest, () => heard.length === 2);
    expect(await bob.linesFrom(guest)).toEqual(['from the guest', 'pong']);
    expect(await guest.run(() => heard)).toEqual(['ping', 'pong']);
    expect(await holder.run(() => heard)).toEqual(['from the guest', 'ping', 'last']);
    const ann = await guest.run(() => tab.id);
    expect(await guest.run(() => senders.map(({ by }) => by))).toEqual([bob.id, ann]);
    expect(await holder.run(() => new Set(senders.map(({ id }) => id)).size)).toBe(3);
    expect([await guest.run(() => opens()), await reportsOf(guest), await reportsOf(holder)]).toEqual([1, [], []]);
  });

  test('gives `received$` of the target `{}` a copy', async () => {
    const setup = { everyTab: true, isHandlerless: true };
    const [guest, holder] = [await open(setup), await open(setup)];
    const bob = await friendOf(holder);
    await bob.say('hello');
    await holds(guest, () => heard.length > 0);
    expect([await guest.run(() => heard), await holder.run(() => heard)]).toEqual([['hello'], ['hello']]);
  });

  test.each([true, false])('is %s, which decides whether the focus leaves the node in place', async (everyTab) => {
    const [guest] = [await open({ everyTab }), await open({ everyTab })];
    await guest.front!();
    await guest.run(() => (dispatchEvent(new Event('focus')), app.publish('line', 'hello')));
    expect(await guest.run(() => opens())).toBe(everyTab ? 1 : 2);
  });

  test('lets a tab that the user selects take the node from the one that is now hidden', async () => {
    const [first, second] = [await open({ everyTab: true }, true), await open({ everyTab: true }, true)];
    await first.front!();
    // A headless shell hides no tab.
    if (!(await second.run(() => document.hidden))) return;
    await holds(first, () => hasNode());
    const bob = await friendOf(first);
    await second.run(() => app.publish('line', 'from the hidden tab'));
    await bob.say('to both');
    await holds(second, () => heard.includes('to both'));
    expect([await bob.linesFrom(first), await second.run(() => hasNode())]).toEqual([['from the hidden tab'], false]);
  });
});
