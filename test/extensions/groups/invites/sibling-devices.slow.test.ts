/** A link from before a removal refuses the removed person's devices, also those that the group has never seen. */
import { describe, expect, test } from '@jest/globals';
import { Friends, history, linesOf, people } from '../support/friends.ts';
import '../../../support/cheap-scrypt.ts';

/** This name has the most bytes that a name may have, and each of them takes three in a path. */
const LONGEST_NAME = 'é'.repeat(32);

describe.each([false, true])('with anyMember: %s', (anyMember) => {
  test.each(['restored', 'linked'])('a device %s after the removal returns only by a new link', async (how) => {
    const friends = new Friends();
    const [[, trip], [bob, atBob]] = await friends.group('Ann', 'Bob');
    const earlier = await trip.invite({ anyMember, people: 3 });
    const backup = await bob.me.backup();
    await trip.remove(bob.id);
    await people(atBob, (all) => !all.some(({ me }) => me));
    await trip.send('secret');
    const origin = how === 'restored' ? { backup } : { link: await bob.me.link({ confirm: () => true }) };
    const next = await friends.node('next', { name: LONGEST_NAME, ...origin });

    await expect(next.accept(earlier)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
    await expect(next.accept(earlier, { as: 'other' })).rejects.toMatchObject({ code: 'HEARSAY_INVITE_USED' });
    expect(trip.people).toHaveLength(1);
    expect(linesOf(atBob)).toEqual([]);

    const atNext = await next.accept<string>(await trip.invite({ anyMember }));
    for (const group of [atNext, atBob]) await history(group, (lines) => lines.includes('Ann: secret'));
  });
});
