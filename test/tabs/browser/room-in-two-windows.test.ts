/** `present`, `members$` and `ask` in a window without the node, and across hand-overs. */
import { expect, test } from '@jest/globals';
import { pause, until } from '../../support/until.ts';
import { friendOf, holds, inChromium, open, reportsOf, type RoomPage } from './room-page.ts';

declare const { tab, room, heard, lists, opens }: RoomPage;
declare const localStorage: object;
declare const dispatchEvent: (event: Event) => void;

const SETUP = { isRoom: true, everyTab: true };

async function windows() {
  const [guest, holder] = [await open(SETUP), await open(SETUP)];
  const bob = await friendOf(holder);
  await bob.app.present('Bob');
  await holds(guest, () => lists.at(-1) === 'Bob');
  const sees = (value: string): Promise<void> => until(() => bob.members.all.includes(value), pause);
  return { guest, holder, bob, sees };
}

inChromium('a window without the node', () => {
  test('presents its newest value without a stash, and the next holder repeats it without a flicker', async () => {
    const { guest, holder, bob, sees } = await windows();
    await holder.run(() => room.present('early'));
    await holds(guest, () => lists.at(-1) === 'early,Bob');
    const seen = await guest.run(async () => {
      for (let at = 0; at <= 200; at += 1) void room.present(`Ann ${at}`);
      dispatchEvent(new Event('pagehide'));
      const stashed = Object.keys(localStorage).filter((key) => key.includes('unsaved'));
      dispatchEvent(new Event('pageshow'));
      return [stashed, await room.present('x'.repeat(2_000)).catch(({ code }: { code: string }) => code), opens()];
    });
    expect(seen).toEqual([[], 'HEARSAY_TOO_LARGE', 1]);
    await sees('Ann 200');
    for (const page of [guest, holder]) await holds(page, () => lists.at(-1) === 'Ann 200,Bob');
    for (const page of [guest, holder]) await page.run(() => void lists.splice(0));

    await guest.run(() => tab.use(() => undefined));
    const third = await open(SETUP);
    await holds(third, () => lists.at(-1) === 'Ann 200,Bob');
    await bob.app.present('Bobby');
    for (const page of [guest, holder]) {
      await holds(page, () => lists.length > 0);
      expect([await page.run(() => lists), await reportsOf(page)]).toEqual([['Ann 200,Bobby'], []]);
    }
  });

  test('drops a member who has left during a hand-over', async () => {
    const { guest, holder, bob } = await windows();
    await holder.close();
    await bob.app.close();
    await holds(guest, () => lists.at(-1) === '');
  });

  test('asks through the holder, whose handler alone gets the requests of others', async () => {
    const { guest, holder, bob } = await windows();
    const outcomes = await guest.run((id) => {
      const aborted = new AbortController();
      const asked = ['hi', 'fail', 'never'].map((text) =>
        room.ask(id, 'echo', text, { signal: text === 'never' ? aborted.signal : undefined }),
      );
      setTimeout(() => aborted.abort(new Error('Enough.')));
      const reasonOf = ({ value, message }: { value?: string; message: string }): string => value ?? message;
      return Promise.all(asked.map((reply) => reply.catch(reasonOf)));
    }, bob.id);
    expect(outcomes).toEqual(['hi!', 'failed', 'Enough.']);
    expect(await bob.app.ask(await guest.run(() => tab.id), 'echo', 'ho')).toBe('ho!');
    await bob.say('last');
    await holds(guest, () => heard.includes('last'));
    expect([await holder.run(() => heard), await guest.run(() => [heard, opens()])]).toEqual([
      ['ho', 'last'],
      [['last'], 1],
    ]);
  });

  test('does not repeat a request whose holder has ended', async () => {
    const { guest, holder, bob } = await windows();
    const outcome = guest.run(
      (id) => room.ask(id, 'echo', 'never').catch(({ value }: { value: string }) => value),
      bob.id,
    );
    await until(() => bob.asked.length > 0, pause);
    await holder.close();
    expect(await outcome).toBe('unreachable');
    expect([await guest.run((id) => room.ask(id, 'echo', 'again'), bob.id), bob.asked]).toEqual([
      'again!',
      ['never', 'again'],
    ]);
  });
});
