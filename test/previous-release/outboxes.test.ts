import { describe, expect, test } from '@jest/globals';
import { chatOf, type Chat } from './apps.ts';
import { BOTH_ROLES, MixedNetwork, today, type Device, type Release } from './mixed-network.ts';

describe.each(BOTH_ROLES)('at a relay on %s', (_, atRelay) => {
  describe.each(BOTH_ROLES)('Ann on %s, who is never online with her friends on the other', (_, one, other) => {
    /** Bob and Cat have redeemed Ann's invites through the mailbox. */
    async function friends() {
      const network = new MixedNetwork();
      await network.relay(atRelay);
      async function visit(
        device: Device,
        work?: (chat: Chat) => Promise<unknown>,
      ): Promise<Chat & { shown: unknown }> {
        const chat = await chatOf(await device.start(), { hops: 2 });
        await network.settle();
        if (work !== undefined) await network.settle(work(chat));
        const shown = [chat.offers(), chat.replies()];
        await device.stop();
        return { ...chat, shown };
      }
      async function person(release: Release, name: string): Promise<Device> {
        const device = await network.page(release, name, { outbox: true });
        await device.stop();
        return device;
      }
      const [ann, bob, cat] = [await person(one, 'Ann'), await person(other, 'Bob'), await person(other, 'Cat')];
      for (const guest of [bob, cat]) {
        let link = '';
        await visit(ann, async () => (link = await ann.node.pals.invite()));
        await visit(guest, async () => void guest.node.pals.redeem(link, { wait: true }).catch(() => undefined));
      }
      for (const device of [ann, bob, cat, ann]) await visit(device);
      return { visit, ann, bob, cat };
    }

    test('her short, long and addressed messages reach their readers once, and she forwards theirs', async () => {
      const { visit, ann, bob, cat } = await friends();
      const lines = ['short', 'long'.padEnd(60_000, '.')];
      await visit(ann, ({ say, app }) =>
        Promise.all([say(...lines), app.publish('note', { text: 'psst', to: bob.id })]),
      );
      expect((await visit(bob, ({ app }) => app.publish('signed', 'thanks'))).got).toEqual([...lines, 'psst']);
      expect((await visit(ann)).got).toEqual([`thanks by ${bob.id}`]);
      expect((await visit(cat)).got).toEqual([...lines, `thanks by ${bob.id}`]);
      expect((await visit(bob)).got).toEqual([]);
    });

    test('her items, edits and withdrawals arrive, and replies go both ways', async () => {
      const { visit, ann, bob } = await friends();
      await visit(ann, ({ offer }) => Promise.all([offer('tent'), offer('drill')]));
      const asked = await visit(bob, ({ app, addressOf }) => app.reply(addressOf('tent'), 'answer', 'Mine?'));
      expect(asked.shown).toEqual([{ tent: 'tent', drill: 'drill' }, ['Mine?']]);
      await visit(ann, async ({ app, offer }) => {
        await app.reply(app.replies()[0]!.address, 'answer', 'Yes');
        await offer('tent', 'taken');
        await app.withdraw('offer', 'drill');
      });
      expect((await visit(bob)).shown).toEqual([{ tent: 'taken' }, ['Mine?', 'Yes']]);
    });

    test('she forwards an item and its first replies, after which direct replies need no visit of hers', async () => {
      const { visit, ann, bob, cat } = await friends();
      const answer = (text: string) => (chat: Chat) =>
        chat.app.reply(chat.app.replies().at(-1)!.address, 'claim', text);
      await visit(bob, ({ offer }) => offer('kite'));
      await visit(ann);
      await visit(cat, ({ app, addressOf }) => app.reply(addressOf('kite'), 'claim', 'May I?'));
      await visit(ann);
      await visit(bob, answer('Yes'));
      await visit(cat, answer('When?'));
      expect((await visit(bob)).shown).toEqual([{ kite: 'kite' }, ['May I?', 'Yes', 'When?']]);
    });

    test('no line is lost or repeated while she and a friend update in turn', async () => {
      const { visit, ann, bob } = await friends();
      await visit(ann, ({ say }) => say('a'));
      const first = await visit(bob, ({ say }) => say('x'));
      await visit(ann, ({ say }) => say('b'));
      for (const device of [ann, bob]) device.release = today;
      const second = await visit(bob, ({ say }) => say('y'));
      expect([first.got, second.got, (await visit(ann)).got]).toEqual([['a'], ['b'], ['y']]);
    });
  });
});
