/** What the page knows of people. */
import { expect, test } from '@jest/globals';
import type { PersonView } from '../../../src/tools/web/page-protocol.ts';
import { friendOf, isUp, nameOf, applyUpdate } from '../../../src/tools/web/page/ui-state.ts';

test('a friend with several devices is the same one in a group, which names any of them', () => {
  const bob = { id: 'laptop', devices: ['laptop', 'phone'], name: 'Bob', relation: 'friend' } as unknown as PersonView;
  applyUpdate({ is: 'people', people: [bob] });
  const people = [{ id: 'phone', name: 'Robert', me: false, online: true }];
  applyUpdate({ is: 'groups', groups: [{ name: 'trip', people }] });
  expect([friendOf('phone'), nameOf('phone'), friendOf('tablet')]).toEqual([bob, 'Bob', undefined]);
});

test('a friend is here for the whole page, or away: as long as a group sees one without a link, they are here', () => {
  const bob = { id: 'laptop', devices: ['laptop', 'phone'], name: 'Bob', relation: 'friend' } as unknown as PersonView;
  const isHere = [true, false].map((online) => {
    applyUpdate({
      is: 'groups',
      groups: [{ name: 'trip', people: [{ id: 'phone', name: 'Bob', me: false, online }] }],
    });
    return isUp(bob);
  });
  expect(isHere).toEqual([true, false]);
});
