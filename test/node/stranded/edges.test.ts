/** Messages at the edges of a friendship or of a process arrive, and are not merely reported. */
import { describe, expect, test } from '@jest/globals';
import { named } from '../../extensions/outbox/visitors.ts';
import { Friends, printed, strandedAt } from './town.ts';
import '../../support/cheap-scrypt.ts';

describe.each(['links', 'outboxes'] as const)('by %s', (way) => {
  /** Ann and Bob know each other's addresses from a friendship that both have ended. Both are away. */
  async function formerFriends() {
    const town = await Friends.with(way);
    const [ann, bob, cat] = await town.star(['ann', 'bob', 'cat']);
    await town.until(Promise.all([ann.node.pals.part(bob.id), bob.node.pals.part(ann.id)]));
    await town.pass(5_000);
    for (const one of [ann, bob]) await town.leave(one);
    return { town, ann, bob, cat };
  }

  test('the lines after `meet` wait for the answer, across restarts, and arrive in order', async () => {
    const { town, ann, bob, cat } = await formerFriends();
    await town.leave(cat);
    await town.visit(ann, async () => {
      await town.write(ann, 'before');
      await ann.node.pals.meet(bob.id);
      await town.write(ann, 'first', 'second');
    });
    await town.meet(ann, bob);
    expect(bob.got).toEqual([]);
    await town.visit(bob, () => bob.node.pals.meet(ann.id));
    await town.visit(ann, () => town.write(ann, 'third'));
    await town.meet(ann, bob);
    expect([bob.got, printed]).toEqual([['first', 'second', 'third'], []]);
  });

  test('a line for an unanswered friend alone is unconfirmed', async () => {
    const town = await Friends.with(way);
    const [ann] = await town.star(['ann']);
    await town.until(ann.node.pals.meet(town.visitor('bob').id));
    await town.write(ann, 'first');
    await town.leave(ann);
    await town.come(ann);
    expect([ann.app.status.unconfirmed, strandedAt(ann)]).toEqual([1, ['closed 1']]);
  });

  test('a later label reveals nothing that was written before it', async () => {
    const { town, ann, bob, cat } = await formerFriends();
    await town.leave(cat);
    await town.visit(ann, async () => {
      await ann.app.configure({ tell: { label: 'family' } });
      await ann.node.pals.meet(bob.id);
      await town.write(ann, 'secret');
      await ann.node.pals.meet(bob.id, ['family']);
      await town.write(ann, 'for the family');
    });
    await town.visit(bob, () => bob.node.pals.meet(ann.id));
    await town.meet(ann, bob);
    expect(bob.got).toEqual(['for the family']);
  });

  test('a line arrives that was written while an invite waited', async () => {
    const town = await Friends.with(way);
    const [ann, bob] = [town.visitor('ann'), town.visitor('bob')];
    let link = '';
    await town.visit(ann, async () => (link = await ann.node.pals.invite()));
    await town.visit(bob, () => {
      bob.node.pals.redeem(link, { wait: true }).catch(() => undefined);
      bob.chat.say('hello');
    });
    await town.meet(ann, bob);
    expect([ann.got, printed]).toEqual([['hello'], []]);
  });

  test.each(['runs', 'is closed'])(
    "a line reaches a friend's new phone, whose arrival finds that the app %s",
    async (app) => {
      const town = await Friends.with(way);
      const [ann, bob] = await town.star(['ann', 'bob']);
      const phone = town.visitor('phone');
      phone.options = { ...phone.options, backup: await town.until(bob.node.me.backup()) };
      await town.write(ann, 'for the old phone');
      for (const one of [ann, bob]) await town.leave(one);
      await town.visit(phone, () => phone.node.me.confirmRestore().then(() => phone.node.me.remove(bob.id)));
      await town.open(ann, async () => {
        ann.chat.say('at the start');
        if (app === 'is closed') await ann.app.close();
      });
      await (way === 'links' ? town.visit(phone, () => town.pass(20_000)) : town.pass(5_000));
      await town.leave(ann);
      await town.meet(ann, phone);
      expect(phone.got).toEqual(['at the start']);
      expect(strandedAt(ann).filter((event) => !event.startsWith('closed'))).toEqual([]);
    },
  );
});

test('a line arrives that follows an unawaited `redeem`, and is counted if the invite fails', async () => {
  const town = await Friends.with('links');
  const [ann, bob, cat] = [town.visitor('ann'), town.visitor('bob'), town.visitor('cat')];
  for (const one of [ann, bob, cat]) await town.come(one);
  const link = await town.until(ann.node.pals.invite());
  for (const guest of [bob, cat]) {
    guest.chat.say('before the call');
    guest.node.pals.redeem(link).catch(() => undefined);
    await town.write(guest, `from ${guest.name}`);
  }
  expect([ann.got, strandedAt(bob), strandedAt(cat, ann)]).toEqual([
    ['from bob'],
    ['no-reader 1'],
    ['no-reader 1', 'parted 1 ann'],
  ]);
});

test.each(['stays', 'restarts'])('a skip ends at the unblock, if the author %s', async (author) => {
  const town = await Friends.with('links');
  const [ann, bob] = await town.star(['ann', 'bob']);
  await town.until(bob.node.pals.block(ann.id));
  await town.leave(ann);
  await town.leave(bob);
  await town.visit(ann, () => town.write(ann, 'during the block'));
  await town.visit(bob, () => bob.node.pals.unblock(ann.id));
  await town.come(ann);
  await town.write(ann, 'after the unblock');
  if (author === 'restarts') await town.leave(ann);
  // Bob's request waits for a link all this time.
  await town.come(bob);
  await town.pass(60_000);
  if (author === 'restarts') await town.come(ann);
  expect([bob.got, printed]).toEqual([['after the unblock'], []]);
  expect(strandedAt(ann, bob)).toContain('skipped 1 bob');
});

test.each([
  ['reaches the relay', ['after the unblock'], [{ value: 'unblocked', count: 1 }]],
  ['is offline', [], [{ value: 'unblocked', count: 2 }]],
])('a line after an unblock whose user %s, and closes at once, arrives or is counted', async (user, got, missed) => {
  const town = await Friends.with('outboxes');
  const [ann, bob] = await town.star(['ann', 'bob']);
  await town.leave(ann);
  await town.until(bob.node.pals.block(ann.id));
  await town.leave(bob);
  await town.visit(ann, () => town.write(ann, 'during the block'));
  if (user === 'is offline') await town.main.stop();
  await town.open(bob, () => bob.node.pals.unblock(ann.id).then(() => bob.node.close()));
  await town.main.start();
  await town.visit(ann, () => town.write(ann, 'after the unblock'));
  await town.visit(bob);
  expect([bob.got, named(bob, 'missed'), printed]).toMatchObject([got, missed, []]);
});

test('a script that publishes and closes reaches all its friends', async () => {
  const town = await Friends.with('links');
  const [ann, bob, cat] = await town.star(['ann', 'bob', 'cat']);
  await town.leave(ann);
  await town.open(ann, () => {
    ann.chat.say('done');
    return ann.node.close();
  });
  expect([bob.got, cat.got, strandedAt(ann)]).toEqual([['done'], ['done'], []]);
});

test('a new message dials a friend during the back-off, and a stream of them every ten seconds', async () => {
  const town = await Friends.with('links');
  const [ann, bob] = await town.star(['ann', 'bob']);
  await town.leave(bob);
  await town.pass(1_200_000);
  const before = named(ann, 'dial-failed').length;
  for (let line = 0; line < 12; line += 1) await town.write(ann, `${line}`);
  expect(named(ann, 'dial-failed').length - before).toBeGreaterThanOrEqual(5);
  expect(named(ann, 'dial-failed').length - before).toBeLessThanOrEqual(7);
});
