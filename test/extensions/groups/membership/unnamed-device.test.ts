import { expect, test } from '@jest/globals';
import { Friends, history } from '../support/friends.ts';

test.each([2, 3] as const)("in v%i, a device without a name keeps its person's name", async (version) => {
  const friends = new Friends(version);
  const [[, ann], [, bob]] = await friends.group('Ann', 'Bob');
  const phone = await (await friends.network.node('phone')).accept<string>(await ann.invite({ device: true }));
  await phone.send('from the phone');
  for (const group of [ann, bob, phone]) {
    expect(await history(group, ({ length }) => length === 1)).toEqual(['Ann: from the phone']);
    expect(group.people.map(({ name }) => name).sort()).toEqual(['Ann', 'Bob']);
  }
});
