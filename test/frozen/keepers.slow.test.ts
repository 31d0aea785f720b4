/** What a keeper for friends, or a relay, has stored for a group under each release. */
import { expect, test } from '@jest/globals';
import { RELAY } from '../../scripts/freeze/nodes.ts';
import { personalLink, RECIPE, type FrozenPersonalLink } from '../../scripts/freeze/scenes/joins.ts';
import {
  keeper,
  keeperOfRotatedV1,
  keeperOfV1,
  KEPT_PLAN,
  rotation,
  type FrozenKeeper,
} from '../../scripts/freeze/scenes/keeper.ts';
import { linesOf, namesOf, openText, viewOfGroup } from '../../scripts/freeze/views.ts';
import { shownGroupOf } from '../../src/extensions/groups/api/group-internals.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { expectSoon, fixturesOf, openFixture, releasesOf, stored } from './open-fixture.ts';

test.each(fixturesOf(keeper, keeperOfV1, keeperOfRotatedV1))(
  '$scene of $name gives a member the message, the file and the document that it alone has, and takes more',
  async ({ name, minor, scene }) => {
    const { nodes, expected } = openFixture<FrozenKeeper>(name, scene);
    async function visit(host: string) {
      const trip = await stored(await nodes.start(host));
      const plan = openText(yjs, trip, 'plan');
      async function contents() {
        const { history, stamps, files } = await viewOfGroup(trip, minor);
        return { history, stamps, files, plan: plan.toString() };
      }
      return { trip, contents };
    }
    expect(await viewOfGroup((await visit('bob')).trip, minor)).toEqual(expected.views.bob);
    await nodes.stop('bob');

    await nodes.start('kim');
    const bob = await visit('bob');
    const { history, stamps, files } = expected.views.ann;
    await expectSoon(bob.contents, { history, stamps, files, plan: KEPT_PLAN });
    await bob.trip.send('got it');
    await expectSoon(() => bob.trip.keepers.map(({ hasAll }) => hasAll), [true]);
    const contents = await bob.contents();
    // After a removal under v1, each rotates before it has the other's key for sealed boxes. So they need one meeting.
    if (scene !== keeperOfRotatedV1.name) await nodes.stop('bob');
    await expectSoon((await visit('ann')).contents, contents);
    await nodes.stopAll();

    await expectSoon((await visit('bob')).contents, contents);
  },
);

test.each(releasesOf(rotation))(
  'a rotation of $name that waited for the keeper reaches a member there',
  async ({ name }) => {
    const { nodes } = openFixture(name, 'rotation');
    await nodes.start('kim');
    const atAnn = await stored(await nodes.start('ann'));
    await expectSoon(() => atAnn.keepers.some(({ hasAll }) => hasAll), true);
    await nodes.stop('ann');
    const atBob = await stored(await nodes.start('bob'));
    await expectSoon(
      () => [linesOf(atBob), namesOf(atBob)],
      [
        ['Ann: one', 'Ann: under the new key'],
        ['Ann', 'Bob'],
      ],
    );
  },
);

test('a monthly key of 0.2 that waited for the keeper reaches a member there', async () => {
  const { nodes } = openFixture('0.2', 'monthly-key');
  await nodes.start('kim');
  const atAnn = await stored(await nodes.start('ann'));
  await expectSoon(() => atAnn.keepers.some(({ hasAll }) => hasAll), true);
  await nodes.stop('ann');
  const atBob = await stored(await nodes.start('bob'));
  await expectSoon(() => linesOf(atBob), ['Ann: one', 'Ann: under the new key']);
});

test('a take-back that a page of 0.3 has noted for later is carried out at the keeper', async () => {
  const { nodes } = openFixture('0.3', 'unredacted');
  const { keepers } = shownGroupOf(await stored(await nodes.start('ann'))).shell.core;
  await expectSoon(() => keepers.unredacted.length, 1);
  await nodes.start('kim');
  await expectSoon(() => keepers.unredacted, []);
});

test.each(releasesOf(personalLink))(
  'a personal link of $name opens the whole group at its relay, and its maker gets the answer',
  async ({ name, minor }) => {
    const { nodes, expected } = openFixture<FrozenPersonalLink>(name, 'personal-link');
    const { keepers, link, view } = expected;
    const open = async (host: string) => stored(await nodes.start(host, { keepers }), 'board');
    expect(await viewOfGroup(await open('ann'), minor)).toEqual(view);
    await nodes.stop('ann');

    await nodes.start('relay', RELAY);
    const board = await (await nodes.start('bob-phone', { keepers })).accept(link);
    const recipe = openText(yjs, board, 'recipe');
    await expectSoon(() => [linesOf(board), recipe.toString()], [view.history, RECIPE]);
    expect(await viewOfGroup(board, minor)).toMatchObject({ stamps: view.stamps, files: view.files });
    await board.send('jam');
    await expectSoon(() => board.keepers.map(({ hasAll }) => hasAll), [true]);
    await nodes.stop('bob-phone');
    const lines = [...view.history, 'Bob: jam'];
    for (const host of ['ann', 'bob-tablet']) {
      const group = await open(host);
      await expectSoon(() => linesOf(group), lines);
      await nodes.stop(host);
    }
    await nodes.stopAll();

    expect(linesOf(await open('ann'))).toEqual(lines);
  },
);
