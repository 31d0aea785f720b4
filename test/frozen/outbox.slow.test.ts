/** The outboxes, items and replies that each release has stored, with its relay. */
import { describe, expect, test } from '@jest/globals';
import { runLines, runOffers } from '../../scripts/freeze/apps.ts';
import { readBackup } from '../../scripts/freeze/backups.ts';
import { befriend, RELAY } from '../../scripts/freeze/nodes.ts';
import {
  AS_PHONE,
  hasSynced,
  outbox,
  runClub,
  startPhone,
  type FrozenOutbox,
  type Phone,
} from '../../scripts/freeze/scenes/outbox.ts';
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
    await restored.node.me.confirmRestore();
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

/** Opens a fixture whose phones meet at its relay, and starts that. */
async function withRelay<Expected>(release: string, name: string) {
  const { nodes, expected } = openFixture<Expected & Pick<FrozenOutbox, 'keepers'>>(release, name);
  await nodes.start('relay', RELAY);
  return { nodes, expected, start: (host: string) => nodes.start(host, { ...AS_PHONE, keepers: expected.keepers }) };
}

test('a friend whom 0.11 has greeted despite a refusal of `onWatch` gets no line, until it approves', async () => {
  const { nodes, expected, start } = await withRelay<{ readonly bob: string }>('0.11', 'refused-friend');
  let refused = expected.bob;
  async function visit(host: string, line?: string): Promise<readonly string[]> {
    const heard: string[] = [];
    const isMember = host === 'ann' ? (peer: string) => peer !== refused : undefined;
    const app = await runClub(nodes.library, await start(host), isMember, heard);
    if (line !== undefined) await app.publish('line', line);
    await expectSoon(() => hasSynced(app), true);
    await nodes.stop(host);
    return heard;
  }
  await visit('ann', 'for members');
  expect([await visit('bob'), await visit('cat')]).toEqual([[], ['for members']]);
  refused = '';
  await visit('ann');
  expect(await visit('bob')).toEqual(['history', 'for members']);
});

test('an app that gains keyed marks reads the withdrawals that it has passed over under 0.8', async () => {
  const { nodes, start } = await withRelay('0.8', 'without-items');
  const offers = await runOffers(nodes.library, await start('bob'));
  await expectSoon(() => [hasSynced(offers), offers.items('offer').map(({ data }) => data.id)], [true, ['drill']]);
});

test('an introduction that 0.7 has left at the relay makes its sender a reader there', async () => {
  const { nodes, start } = await withRelay('0.7', 'introduction');
  const bob = await start('bob');
  await runLines(nodes.library, bob);
  await expectSoon(() => [bob.pals.mutuals().length, bob.metrics().outbox?.readers], [1, 1]);
});

test('a reply reaches the author of an item that 0.7 has got under `pass`', async () => {
  const { nodes } = openFixture('0.7', 'discreet-item');
  const start = async (host: string) => runOffers(nodes.library, await nodes.start(host), false);
  const [ann, bob] = [await start('ann'), await start('bob')];
  await bob.reply(bob.items('offer')[0]!.address, 'answer', 'On Friday?');
  await expectSoon(() => ann.replies().map(({ data }) => data), ['On Friday?']);
});

test("a device offers a new reader the item that the user's other device has reissued under 0.8", async () => {
  const { nodes, start } = await withRelay('0.8', 'reissued-item');
  const [phone, cat] = [await start('ann-phone'), await nodes.start('cat')];
  const phones = await runOffers(nodes.library, phone, false);
  await expectSoon(() => hasSynced(phones), true);
  const cats = await runOffers(nodes.library, cat, false);
  await befriend(cat, phone);
  await phone.pals.meet(cat.id, ['family']);
  await expectSoon(() => cats.items('offer').map(({ data }) => data.id), ['car']);
});

test("a friend's next device misses nothing that 0.8 has written for the removed one", async () => {
  const { nodes, expected, start } = await withRelay('0.8', 'outbox');
  const options = { keepers: expected.keepers, outbox: true };
  const [ann, bob] = [await start('ann'), await nodes.start('bob', options)];
  const phone = await nodes.start('bob-phone', { ...options, link: await bob.me.link({ confirm: () => true }) });
  const devices = () => ann.pals.mutuals().toSorted();
  await expectSoon(devices, [bob.id, phone.id].sort());
  await nodes.stop('bob');
  await phone.me.remove(bob.id);
  await expectSoon(devices, [phone.id]);

  const missed: string[] = [];
  const [his, lines] = [await runOffers(nodes.library, phone), await runLines(nodes.library, phone)];
  his.events$.subscribe(({ name }) => name === 'missed' && missed.push('offers'));
  lines.app.events$.subscribe(({ name }) => name === 'missed' && missed.push('lines'));
  await runLines(nodes.library, ann);
  await (await runOffers(nodes.library, ann)).publish('offer', { id: 'kite', what: 'a kite' });
  await expectSoon(() => his.items('offer').some(({ data }) => data.id === 'kite'), true);
  await expectSoon(() => lines.all().toSorted(), LINES.toSorted());
  expect(missed).toEqual([]);
});
