/** What the page and the chat say about events of a group. */
import { expect, test } from '@jest/globals';
import type { GroupEvent, PeerId, Person } from '../../../src/index.ts';
import { eventText } from '../../../src/tools/web/group-event-wording.ts';

const [ann, bob] = ['a', 'b'] as [PeerId, PeerId];
const people = [
  { name: 'Ann', me: true, devices: [ann] },
  { name: 'Bob', me: false, devices: [bob] },
] as unknown as Person[];

test.each<[GroupEvent['name'], PeerId | undefined, RegExp]>([
  ['lost-device', bob, /^A device that Bob has lost/],
  ['lost-device', ann, /^A device that you have lost/],
  ['lost-device', undefined, /^A device that you have lost/],
  ['not-linked', undefined, /^Another device of yours/],
  ['not-upgraded', bob, /^A device of Bob has missed/],
  ['unheard', undefined, /seen of who may do what is gone/],
  ['revoked', bob, /messages or a device of Bob/],
  ['removal-undone', bob, /^The member who removed Bob/],
  ['open-link', bob, /^A link of Bob is still open/],
])('the event %s about %s is told in words', (name, person, text) => {
  expect(eventText({ name, reason: '', ...(person !== undefined && { person }) }, people)).toMatch(text);
});

test('a newcomer whom the user put out unseen is named', () => {
  const event = { name: 'revoked', person: 'd' as PeerId, called: 'Dan', reason: '' } as const;
  expect(eventText(event, people)).toMatch(/^Dan had joined without your knowing/);
});
