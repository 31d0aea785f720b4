import { expect, test } from '@jest/globals';
import { peerId } from '../../../src/index.ts';
import { DisplayNames, oneLine } from '../../../src/tools/web/display-names.ts';
import { TestNetwork } from '../../support/nodes.ts';

test.each([
  ['keeps joiners and young characters', 'علی\u200cرضا 👩\u200d💻 \u{1fae9}', 'علی\u200cرضا 👩\u200d💻 \u{1fae9}'],
  ['has one line without wide gaps', ' Ann\n\u2028  Lee\u202e ', 'Ann Lee'],
  ['is empty if nobody could see it', '\u200b \u200d', ''],
  ['has at most 56 bytes', 'ж'.repeat(40), 'ж'.repeat(28)],
])('a name on the page %s', (_what, name, shown) => {
  expect(oneLine(name)).toBe(shown);
});

test('what our user calls a friend stays, also if they save the same name twice', async () => {
  const node = await new TestNetwork().node('ann');
  const names = new DisplayNames(node);
  const bob = peerId('b'.repeat(64));
  await node.pals.meet(bob);
  await names.setNickname(bob, 'Bobby');
  await names.setNickname(bob, 'Bobby');
  expect(names.of(bob, node.pals.lists())).toBe('Bobby');
});

test('a name for somebody who only wants to hear us makes nobody a friend', async () => {
  const node = await new TestNetwork().node('ann');
  const calling = new DisplayNames(node).setNickname(peerId('b'.repeat(64)), 'Bobby');
  await expect(calling).rejects.toMatchObject({ code: 'HEARSAY_REFUSED' });
  expect(node.pals.targets()).toEqual([]);
});
