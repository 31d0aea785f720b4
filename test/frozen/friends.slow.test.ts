/** The friends, apps, invites and waiting messages that each release has stored. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { count, firstValueFrom } from 'rxjs';
import { runFeed, runLines } from '../../scripts/freeze/apps.ts';
import { backlog, KEPT_POSTS, postsOf, SMALL_WINDOW, WHISPER } from '../../scripts/freeze/scenes/backlog.ts';
import {
  BACKLOG,
  friends,
  NEWS,
  REMINDER_MS,
  startFriend,
  viewOfFriend,
  type FrozenFriends,
} from '../../scripts/freeze/scenes/friends.ts';
import { SILENT } from '../../scripts/freeze/nodes.ts';
import { APPS } from '../../scripts/freeze/scenes/many-apps.ts';
import { next } from '../support/nodes.ts';
import { expectSoon, openFixture, releasesOf } from './open-fixture.ts';

const HOSTS = ['ann', 'bob', 'cat'] as const;

describe.each(releasesOf(friends))('friends of $name', ({ name, minor }) => {
  test('each has all alone, they go on, and each has all after a restart', async () => {
    const { nodes, expected, clock } = openFixture<FrozenFriends>(name, 'friends');
    for (const host of [...HOSTS, 'ann-killed'] as const) {
      const view = await viewOfFriend(await startFriend(nodes, host), minor);
      expect(view).toEqual(expected.views[host === 'ann-killed' ? 'ann' : host]);
      await nodes.stop(host);
    }

    clock.jump(REMINDER_MS);
    const all = {
      ann: await startFriend(nodes, 'ann'),
      bob: await startFriend(nodes, 'bob'),
      cat: await startFriend(nodes, 'cat'),
    };
    const { ann, bob, cat } = all;
    await expectSoon(() => ann.lines.all(), ['from Ann', 'from Bob', ...BACKLOG, 'reminder']);
    await ann.family.say('again');
    await ann.lines.say('later');
    // Data format 3 has replaced the logs of format 2, which no release wrote, by the journal.
    await expectSoon(() => cat.lines.all(), ['from Ann', ...(minor >= 1 ? BACKLOG : []), 'later']);
    await expectSoon(() => bob.lines.all(), ['from Ann', 'from Bob', ...BACKLOG, 'later']);
    const family = () => [bob.family.all(), cat.family.all()];
    await expectSoon(family, minor >= 3 ? [['for the family', 'again'], []] : [['again'], ['again']]);

    const eve = await nodes.start('eve');
    await expect(eve.pals.redeem(expected.links.used)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
    await eve.pals.redeem(expected.links.open);
    await expectSoon(() => ann.node.pals.mutuals().includes(eve.id), true);
    const views = new Map<string, object>();
    for (const host of HOSTS) views.set(host, await viewOfFriend(all[host], minor));
    await nodes.stopAll();

    for (const host of HOSTS) {
      expect(await viewOfFriend(await startFriend(nodes, host), minor)).toEqual(views.get(host));
      await nodes.stop(host);
    }
  });

  test('an app that has learnt a mark gets its quarantined message, and a topic knows its old one', async () => {
    const { nodes } = openFixture<FrozenFriends>(name, 'friends');
    const bob = await nodes.start('bob');
    const album = await runLines(nodes.library, bob, 'album', ['caption', 'photo']);
    // Data format 2 has a message in an encoding from before 0.1.
    await expectSoon(() => album.all(), minor >= 1 ? ['look', 'a sunset'] : ['look']);

    const his = await bob.join({ name: 'news' });
    const hers = await (await nodes.start('eve')).join({ name: 'news', bootstrap: bob.addresses });
    await expectSoon(() => [his.neighbors.length, hers.neighbors.length], [1, 1]);
    const first = next(his.messages$);
    for (const bytes of [NEWS, Uint8Array.of(7)]) await hers.gossip(bytes);
    expect([...(await first)]).toEqual([7]);
  });

  if (minor >= 4)
    test('an invite that waited for its inviter makes them friends', async () => {
      const { nodes, expected } = openFixture<FrozenFriends>(name, 'friends');
      await nodes.start('fay');
      const { pals } = await nodes.start('bob');
      await expectSoon(() => [pals.mutuals().some((id) => id === expected.fay), pals.waiting()], [true, []]);
    });

  if (minor >= 13)
    test.each(['ann', 'ann-killed'])('%s has her block and her config from db.trust, if db is gone', async (host) => {
      const { nodes, expected } = openFixture<FrozenFriends>(name, 'friends');
      rmSync(join(nodes.folder, host, 'db'), { recursive: true });
      // The fixture's logger would fail the test for the report of this damage.
      const view = await viewOfFriend(await startFriend(nodes, host, { logger: SILENT }), minor);
      const { blocked, configs } = expected.views.ann as Record<string, unknown>;
      expect(view).toMatchObject({ blocked, configs, lines: [] });
    });
});

describe.each(releasesOf(backlog))('a backlog of $name', ({ name, minor }) => {
  test('reaches each of its readers once and in order, also after a restart alone', async () => {
    const { nodes } = openFixture(name, 'backlog');
    const start = async (host: string) => runFeed(nodes.library, await nodes.start(host), true);
    await start('ann');
    await nodes.stop('ann');
    const cat = await nodes.start('cat');
    const [ann, bob, cats] = [await start('ann'), await start('bob'), await runFeed(nodes.library, cat, true)];
    await ann.post('later');
    await expectSoon(() => bob.heard, [...postsOf(minor), 'later']);
    await expectSoon(() => cats.heard, [...postsOf(minor), ...(minor >= 10 ? [cat.id + WHISPER] : []), 'later']);
  });

  if (minor >= 8)
    test('has what the truncations of its journal have kept, and the count of the rest if that was saved', async () => {
      const { nodes } = openFixture(name, 'backlog');
      const eve = await runFeed(nodes.library, await nodes.start('eve'));
      const missed: unknown[] = [];
      eve.app.events$.subscribe((event) => event.name === 'missed' && missed.push(event['count']));
      await runFeed(nodes.library, await nodes.start('dan', SMALL_WINDOW));
      await expectSoon(() => eve.heard, KEPT_POSTS);
      if (minor >= 9) expect(missed).toEqual([1]);
    });
});

test('apps that shared a number in the seen-set of 0.12 keep those ids, and share no later one', async () => {
  const { nodes } = openFixture('0.12', 'many-apps');
  const [first, other, last] = [APPS[0]!, APPS.at(-2)!, APPS.at(-1)!];
  let ann = await nodes.start('ann');
  const countOf = (name: string) => firstValueFrom(ann.seen(name).replay().pipe(count()));
  const shared = await countOf(last);
  expect(shared).toBeGreaterThan(1);
  for (const name of [last, 'new']) await (await runLines(nodes.library, ann, name)).say('later');
  await nodes.stopAll();

  ann = await nodes.start('ann');
  expect(await Promise.all([first, other, last, 'new'].map(countOf))).toEqual([1, shared, shared + 1, 1]);
});
