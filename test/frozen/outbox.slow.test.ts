/** The outboxes, items and replies that each release has stored, with its relay. */
import { describe, expect, test } from '@jest/globals';
import { runOffers } from '../../scripts/freeze/apps.ts';
import { readBackup } from '../../scripts/freeze/backups.ts';
import { RELAY } from '../../scripts/freeze/nodes.ts';
import { outbox, startPhone, type FrozenOutbox, type Phone } from '../../scripts/freeze/scenes/outbox.ts';
import { expectSoon, openFixture, releasesOf } from './open-fixture.ts';

const HOSTS = ['ann', 'bob', 'cat'] as const;
const LINES = ['first', 'at the relay', 'not yet at the relay'];
const LOSSES = ['dropped', 'missed', 'evicted', 'stranded', 'outbox-trimmed'];

describe.each(releasesOf(outbox))('outboxes of $name', ({ name, minor }) => {
  const offers = ['drill: a drill, with bits', ...(minor >= 8 ? ['for family: the car'] : []), 'ladder: a ladder'];

  function open() {
    const { nodes, expected, warnings } = openFixture<FrozenOutbox>(name, 'outbox');
    const start = (host: string, options = {}) =>
      startPhone(nodes, host, { keepers: expected.keepers, ...options }, minor >= 8);
    /** Nobody else is online meanwhile. */
    async function visit(host: string, work?: (phone: Phone) => Promise<unknown>) {
      const phone = await start(host);
      await expectSoon(phone.isSynced, true);
      await work?.(phone);
      await expectSoon(phone.isSynced, true);
      const view = phone.view();
      await nodes.stop(host);
      return view;
    }
    return { nodes, expected, warnings, start, visit };
  }

  test('each phone has all alone, gets what has waited, goes on, and has all after a restart', async () => {
    const { nodes, expected, warnings, start, visit } = open();
    for (const host of HOSTS) {
      expect((await start(host)).view()).toEqual(expected.views[host]);
      await nodes.stop(host);
    }

    await nodes.start('relay', RELAY);
    await visit('ann', async (ann) => {
      expect(ann.node.metrics().outbox?.readers).toBe(1);
      await ann.lines.say('later');
      await ann.offers.publish('offer', { id: 'ladder', what: 'a long ladder' });
    });
    const edited = offers.map((offer) => offer.replace('a ladder', 'a long ladder'));
    await visit('bob', ({ view }) =>
      expectSoon(
        () => [view().lines, view().offers],
        [
          [...LINES, 'later'],
          [...edited, 'tent: a tent (mine)'],
        ],
      ),
    );
    const cats = await visit('cat', async ({ view, offers: app }) => {
      await expectSoon(
        () => [view().offers, view().replies],
        [
          [...edited.filter((offer) => !offer.startsWith('for family')), 'tent: a tent'],
          ['On Friday? (mine)', 'Yes'],
        ],
      );
      await app.reply(app.replies().find(({ isMine }) => !isMine)!.address, 'answer', 'Thanks');
    });
    const bobs = await visit('bob');
    const anns = await visit('ann', ({ view }) =>
      expectSoon(() => view().replies, ['On Friday?', 'Thanks', 'Yes (mine)']),
    );
    await nodes.stopAll();

    for (const [host, view] of Object.entries({ ann: anns, bob: bobs, cat: cats })) {
      expect((await start(host)).view()).toEqual(view);
      await nodes.stop(host);
    }
    expect(warnings.filter(({ type, event }) => LOSSES.includes(String(type ?? event)))).toEqual([]);
  });

  test('friends who have met only at the relay get their first link', async () => {
    const { nodes, start } = open();
    await nodes.start('relay', RELAY);
    const [ann, bob] = [await start('ann'), await start('bob')];
    await expectSoon(() => ann.lines.app.status.online.map(({ id }) => id), [bob.node.id]);
  });

  test('the backup has all alone, and a friend gets what it then says', async () => {
    const { nodes, expected, start } = open();
    const restored = await start('bob-restored', { backup: readBackup(nodes.folder, 'bob') });
    expect(restored.view()).toEqual(expected.views.bob);
    await restored.lines.say('restored');
    // 0.7 has not recorded which friends have added the user, so the line waits for their answers.
    if (minor === 7) expect(restored.lines.app.status.unanswered).toBe(2);
    await nodes.stopAll();
    await nodes.start('relay', RELAY);
    const [ann] = [await start('ann'), await start('bob-restored')];
    await expectSoon(() => ann.view().lines, [...LINES, 'restored']);
  });
});

test('a conversation of 0.7 goes on after the version that began it has expired', async () => {
  const { nodes } = openFixture('0.7', 'renewed-item');
  const start = async (host: string) => runOffers(nodes.library, await nodes.start(host), false);
  const [ann, bob] = [await start('ann'), await start('bob')];
  await bob.reply(bob.replies().find(({ isMine }) => !isMine)!.address, 'answer', 'Thanks');
  await expectSoon(() => ann.replies().some(({ data }) => data === 'Thanks'), true);
});
