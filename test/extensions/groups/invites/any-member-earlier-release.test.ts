/** Links that any member can honour, beside nodes of 0.1 and 0.2. */
import { describe, expect, test } from '@jest/globals';
import type { HearsayNode } from '../../../../src/index.ts';
import { newRemains } from '../../../support/nodes.ts';
import { FIRST, SECOND, versionOf } from '../../../support/version.ts';
import { Friends, history } from '../support/friends.ts';
import { ANY, back, named, names } from './any-member.ts';

describe('earlier releases', () => {
  const old = async (friends: Friends, commit: string): Promise<HearsayNode> =>
    (await versionOf(commit)).createNode({
      ...newRemains('Old'),
      name: 'Old',
      transports: [friends.network.memory.transport('Old')],
    });

  test.each([FIRST, SECOND])('%s is told to update by the link, which stays unused', async (commit) => {
    const friends = new Friends();
    const [[, trip]] = await friends.group('Ann');
    const link = await trip.invite(ANY);
    await using node = await old(friends, commit);
    await expect(node.accept(link)).rejects.toThrow('Update hearsay');
    expect(trip.placesLeft(link)).toBe(1);
  });

  test('a member on 9ff840f cannot honour the link, but counts the newcomer and passes on a withdrawal', async () => {
    const friends = new Friends(2);
    const [[ann, trip], [bob]] = await friends.group('Ann', 'Bob');
    await using node = await old(friends, SECOND);
    const atOld = await node.accept<string>(await trip.invite());
    const link = await trip.invite({ ...ANY, people: 2 });
    await Promise.all([ann.close(), bob.close()]);
    const cat = await friends.node('Cat');
    await expect(cat.accept(link)).rejects.toThrow('need to update hearsay');
    await back(friends, bob, 'Bob');
    const [, atAnn] = await back(friends, ann, 'Ann');
    await (await cat.accept<string>(link)).send('hello');
    await named(atAnn, 'Ann', 'Bob', 'Cat', 'Old');
    await atAnn.uninvite(link);
    await atAnn.send('no more');
    expect(await history(atOld, (lines) => lines.length === 2)).toEqual(['Cat: hello', 'Ann: no more']);
    expect(names(atOld)).toEqual(['Ann', 'Bob', 'Cat', 'Old']);
    await atAnn.remove(cat.id);
    await named(atOld, 'Ann', 'Bob', 'Old');
  });

  test('a group on protocol v1 has no such links', async () => {
    const friends = new Friends();
    await using node = await old(friends, FIRST);
    const trip = await (await friends.node('Ann')).accept(await (await node.group('trip')).invite());
    await expect(trip.invite(ANY)).rejects.toMatchObject({ code: 'HEARSAY_NOT_SUPPORTED' });
  });
});
