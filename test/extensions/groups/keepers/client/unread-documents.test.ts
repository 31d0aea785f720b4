/** Documents at a keeper whose author has left the group, on whole nodes with a virtual clock. */
import { describe, expect, test } from '@jest/globals';
import { openDoc } from '../../../../../src/integrations/yjs/index.ts';
import { Timed, type Device } from '../../support/timed.ts';

const textAt = ({ trip }: Device) => openDoc(trip).getText('text');

describe.each(['both', 'the author'])('with a keeper that is a friend of %s', (friendOf) => {
  test.each(['at once', 'later', 'after a restart', 'after a restart that follows the news at once'])(
    'the last member gets the document of a leaver if it opens it %s',
    async (when) => {
      const world = new Timed(3);
      const [ann, bob] = await world.group('Ann', 'Bob');
      const keeper = await world.device('Keeper', { storeForFriends: true });
      for (const friend of friendOf === 'both' ? [ann, bob] : [ann]) await friend.befriend(keeper);
      await world.settle();
      await bob.stop();
      textAt(ann).insert(0, 'milk');
      await world.settle();
      expect(ann.trip.keepers).toMatchObject([{ hasAll: true }]);
      await world.until(ann.trip.leave());
      await ann.stop();

      await bob.start();
      if (when.endsWith('news at once')) while (bob.trip.people.length > 1) await world.settle(20);
      else if (when !== 'at once') await world.settle();
      if (when.includes('restart')) {
        await bob.stop();
        await bob.start();
        await world.settle();
      }
      const text = textAt(bob);
      await world.settle();
      expect([bob.trip.people.length, text.toJSON()]).toEqual([1, 'milk']);
    },
  );
});
