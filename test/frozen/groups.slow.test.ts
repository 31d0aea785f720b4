/** The groups that each release has stored, in each protocol that it created. */
import { describe, expect, test } from '@jest/globals';
import { runList } from '../../scripts/freeze/apps.ts';
import type { Nodes } from '../../scripts/freeze/nodes.ts';
import { DOCUMENTS, groups, groupsOfV2, PACKED, PLAN, type FrozenGroups } from '../../scripts/freeze/scenes/groups.ts';
import { linesOf, namesOf, openText, viewOfGroup } from '../../scripts/freeze/views.ts';
import type { HearsayNode } from '../../src/index.ts';
import * as yjs from '../../src/integrations/yjs/index.ts';
import { expectSoon, fixturesOf, openFixture, stored } from './open-fixture.ts';

const MEMBERS = ['ann', 'bob', 'cat'] as const;

describe.each(fixturesOf(groups, groupsOfV2))('$scene of $name', ({ name, minor, scene }) => {
  async function visit(nodes: Nodes, host: string) {
    const node = await nodes.start(host);
    const trip = await stored(node);
    const plan = openText(yjs, trip, 'plan');
    const list = await runList(nodes.library, node, 'list', trip);
    const contents = async () => ({
      ...(await viewOfGroup(trip, minor, host === 'cat')),
      plan: plan.toString(),
      list: list.all(),
    });
    return { node, trip, plan, list, contents };
  }

  async function expectPrivateGroups(ann: HearsayNode, { diary }: FrozenGroups): Promise<void> {
    expect(ann.groups.toSorted()).toEqual(['diary', 'of a/b/c', 'of notes/2024', 'trip']);
    expect(await viewOfGroup(await stored(ann, 'diary'), minor)).toEqual(diary);
    for (const [document, text] of Object.entries(DOCUMENTS)) {
      const found = openText(yjs, await stored(ann, `of ${document}`), document);
      await expectSoon(() => found.toString(), text);
    }
  }

  test('each member has all alone, the group goes on with a newcomer, and each has all after a restart', async () => {
    const { nodes, expected } = openFixture<FrozenGroups>(name, scene);
    const packed = minor >= 3 ? PACKED : [];
    for (const host of MEMBERS) {
      const { node, trip, contents } = await visit(nodes, host);
      await expectSoon(contents, { ...expected.views[host], plan: PLAN, list: packed });
      expect(trip.protocolVersion).toBe(Math.max(2, expected.protocol));
      if (host === 'ann') await expectPrivateGroups(node, expected);
      await nodes.stop(host);
    }

    const members = { ann: await visit(nodes, 'ann'), bob: await visit(nodes, 'bob'), cat: await visit(nodes, 'cat') };
    const { ann, bob, cat } = members;
    const { used, open, device } = expected.links;
    expect([used, open, device].map((link) => ann.trip.placesLeft(link))).toEqual([0, 1, 1]);
    const atMal = await stored(await nodes.start('mal'));
    await atMal.send('Mal is back').catch(() => undefined);
    await bob.trip.mute(cat.node.id, false);
    const atDan = await (await nodes.start('dan')).accept(open);
    const lines = [...expected.views.ann.history, 'Bob: is anybody there?'];
    await expectSoon(() => linesOf(atDan), lines);
    await atDan.send('hello');
    cat.plan.insert(0, 'First ');
    await cat.list.add('rope');
    const views = new Map<string, unknown>();
    for (const [host, { trip, plan, list, contents }] of Object.entries(members)) {
      await expectSoon(
        () => [linesOf(trip), namesOf(trip), plan.toString(), list.all()],
        [[...lines, 'Dan: hello'], ['Ann', 'Bob', 'Cat', 'Dan'], `First ${PLAN}`, [...packed, 'rope']],
      );
      views.set(host, await contents());
    }
    expect(linesOf(atMal)).not.toContain('Dan: hello');
    await nodes.stopAll();

    for (const host of MEMBERS) {
      const { node, contents } = await visit(nodes, host);
      await expectSoon(contents, views.get(host));
      if (host === 'ann') await expectPrivateGroups(node, expected);
      await nodes.stop(host);
    }
  });
});

test.each(['0.1', 'format-4', '0.2'])(
  "each link of %s works once, and that for a device admits one of Ann's",
  async (name) => {
    const { nodes, expected } = openFixture<FrozenGroups>(name, 'groups');
    const ann = await nodes.start('ann');
    const phone = await nodes.start('ann-phone', { name: 'Ann' });
    await phone.accept(expected.links.device);
    const trip = await stored(ann);
    await expectSoon(() => trip.people.find(({ me }) => me)?.devices.toSorted(), [ann.id, phone.id].sort());
    // Ann has not opened the document.
    const plan = openText(yjs, await stored(phone), 'plan');
    await expectSoon(() => plan.toString(), PLAN);
    const eve = await nodes.start('eve');
    // Before 0.2, only the inviter's record told a link to a group from one for a friendship.
    const refusal = (code: string) => ({ code: name === '0.2' ? code : 'HEARSAY_BAD_INVITE' });
    for (const link of [expected.links.used, expected.links.device])
      await expect(eve.accept(link)).rejects.toMatchObject(refusal('HEARSAY_INVITE_USED'));
    await ann.group('left');
    await expect(eve.accept(expected.links.left)).rejects.toMatchObject(refusal('HEARSAY_NOT_A_MEMBER'));
  },
);
