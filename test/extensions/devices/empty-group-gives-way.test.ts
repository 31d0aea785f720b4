/** A page has made its group at its first load, and then becomes a device of somebody. */
import { describe, expect, test } from '@jest/globals';
import type { NodeOptions } from '../../../src/index.ts';
import { notes } from '../replicas/state/notes.ts';
import { Timed, type Device } from '../groups/support/timed.ts';
import '../../support/cheap-scrypt.ts';

async function runNotes({ node }: Device) {
  const own = notes();
  return { ...own, app: await node.run('notes', own.agent, { in: await node.group('trip') }) };
}

async function start(creator: 'Ann' | 'Bob', before: (phone: Device) => Promise<unknown> = runNotes) {
  const world = new Timed();
  const both = await world.group(creator, creator === 'Ann' ? 'Bob' : 'Ann');
  const [laptop, bob] = creator === 'Ann' ? both : (both.toReversed() as typeof both);
  const his = await runNotes(bob);
  his.type('milk');
  const phone = await world.device('Ann');
  await phone.open();
  await phone.node.group('other');
  await before(phone);
  await world.settle();
  await phone.stop();
  return { world, laptop, bob, phone, his };
}

describe.each<[string, (laptop: Device) => Promise<Partial<NodeOptions>>]>([
  ['a restore', async (laptop) => ({ backup: await laptop.node.me.backup() })],
  ['me.link', async (laptop) => ({ link: await laptop.newLink() })],
])('%s', (_name, optionsOf) => {
  test.each(['Ann', 'Bob'] as const)("replaces an empty private group by %s's of that name", async (creator) => {
    const { world, laptop, bob, phone, his } = await start(creator);
    await phone.start(await optionsOf(laptop));
    const hers = await runNotes(phone);
    await world.settle();
    hers.type('!');
    await world.settle();
    expect([hers.now().body, his.now().body, bob.people]).toEqual(['milk!', 'milk!', ['Ann: 2', 'Bob: 1']]);
    for (const { node } of [phone, laptop]) expect([node.groups, node.me.hidden]).toEqual([['other', 'trip'], []]);
  });
});

describe.each<[string, (phone: Device) => Promise<unknown>]>([
  ['a message', (phone) => phone.say('secret')],
  ['an edit', async (phone) => (await runNotes(phone)).type('secret')],
  ['an open invite', (phone) => phone.trip.invite()],
])('a private group with %s', (_name, before) => {
  test('refuses a restore', async () => {
    const { laptop, phone } = await start('Bob', before);
    await expect(phone.start({ backup: await laptop.node.me.backup() })).rejects.toMatchObject({ field: 'backup' });
  });

  test('keeps its name at me.link', async () => {
    const { world, laptop, phone, bob, his } = await start('Bob', before);
    await phone.start({ link: await laptop.newLink() });
    await world.settle();
    expect([phone.node.groups, bob.texts, his.now().body]).toEqual([['other', 'trip', 'trip-2'], [], 'milk']);
  });
});

test('wrong words leave the empty group as it is', async () => {
  const { laptop, phone } = await start('Bob');
  const backup = { ...(await laptop.node.me.backup()), words: (await laptop.node.me.backup()).words };
  await expect(phone.start({ backup })).rejects.toMatchObject({ code: 'HEARSAY_BAD_BACKUP' });
  expect((await phone.start()).people).toEqual(['Ann: 1']);
});
