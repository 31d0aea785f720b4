/** Personal links, in a family whose members are not online together unless a test says so. */
import { describe, expect, test } from '@jest/globals';
import { Family, RELAY } from './family.ts';

const code = (name: string) => expect.objectContaining({ code: `HEARSAY_${name}` });

/** Ann has sent Bob his link, and has closed her page at once. */
async function sent(options?: Parameters<Family['ann']>[0]) {
  const family = await Family.start();
  const ann = await family.ann(options);
  const link = await ann.invite('Bob');
  await ann.stop();
  return { family, ann, link };
}

describe('opening a link', () => {
  test('four storages are one person, who has the history and writes, with only the relay online', async () => {
    const { family, ann, link } = await sent();
    const ids = new Set<string>();
    for (const [i, text] of ['a', 'b', 'c', 'd'].entries()) {
      const bob = await family.opener(link);
      expect([bob.node.name, bob.texts]).toEqual(['Bob', ['milk', ...'abcd'.slice(0, i)]]);
      ids.add(bob.me.id);
      await bob.say(text);
      await bob.leave();
    }
    await ann.visit();
    expect([ann.names, ann.texts, ids.size]).toEqual([['Ann', 'Bob'], ['milk', ...'abcd'], 1]);
    expect([ann.person('Bob').hasLink, ann.me.hasLink]).toEqual([true, undefined]);
  });

  test("one's own link recovers the group and the role, and keeps a later name", async () => {
    const family = await Family.start();
    const ann = await family.ann();
    const link = await ann.invite(ann.me);
    await family.until(ann.node.rename('Anna'));
    await ann.leave();
    const again = await family.opener(link);
    expect([again.me, again.texts]).toMatchObject([{ id: ann.me.id, name: 'Anna', role: 'owner' }, ['milk']]);
  });

  test('neither the holder of a link nor a device that the user invited gets trust outside the group', async () => {
    const family = await Family.start();
    const ann = await family.ann();
    const tablet = await family.opener(await family.until(ann.board.invite({ device: true })), { name: 'Ann' });
    const holder = await family.opener(await ann.invite(ann.me));
    await family.pass();
    expect([ann.isOurs(tablet), ann.isOurs(holder), holder.isOurs(ann)]).toEqual([false, false, false]);
    expect(ann.me.devices).toContain(holder.node.id);
  });

  test('people who came by links meet without their inviter', async () => {
    const { family, ann, link } = await sent();
    const bob = await family.opener(link);
    const cat = await family.opener(await ann.visit(() => ann.invite('Cat')));
    await family.pass();
    expect([bob.person('Cat').online, cat.person('Bob').online]).toEqual([true, true]);
  });

  test('a member who opens a link of another stays who she is, also if she has not heard of it', async () => {
    const { family, ann, link } = await sent();
    const bob = await (await family.opener(link)).leave();
    const cats = await ann.visit(() => ann.invite('Cat'));
    await (await bob.start()).accept(cats);
    await (await ann.start()).accept(link);
    expect([ann.me.name, bob.me.name, bob.person('Cat').devices.length]).toEqual(['Ann', 'Bob', 1]);
  });

  test('a storage that has left returns once a member has heard of that', async () => {
    const { family, ann, link } = await sent();
    await ann.visit();
    const bob = await family.opener(link);
    await family.until(bob.board.leave());
    await expect(bob.accept(link)).rejects.toEqual(code('UNREACHABLE'));
    await (await ann.start()).open();
    await family.pass(60_000);
    await (await bob.accept(link)).say('back');
    await family.pass();
    expect([ann.names, ann.texts]).toEqual([
      ['Ann', 'Bob'],
      ['milk', 'back'],
    ]);
  });

  test('a private group comes along only with `bring`', async () => {
    const { family, ann, link } = await sent();
    const bob = await (await family.storage()).open();
    await bob.say('mine');
    await expect(bob.accept(link)).rejects.toEqual(code('GROUP_EXISTS'));
    await (await bob.accept(link, { as: 'board', bring: true })).leave();
    await ann.visit();
    expect(ann.texts).toEqual(['milk', 'mine']);
  });

  test('`wait` outlasts an outage of the relay and a restart', async () => {
    const { family, link } = await sent();
    await family.relay.stop();
    const bob = await family.storage();
    await expect(bob.accept(link)).rejects.toEqual(code('UNREACHABLE'));
    const waiting = bob.node.accept(link, { wait: true }).catch((error: unknown) => error);
    await bob.leave();
    expect(await waiting).toEqual(code('CLOSED'));
    await bob.start();
    await family.pass(120_000);
    await family.relay.start();
    await family.pass(40_000);
    expect(bob.node.groups).toEqual(['board']);
    expect((await bob.open()).texts).toEqual(['milk']);
  });

  test('a cut link, and a link without its relay, get a clear error and change nothing', async () => {
    const { family, link } = await sent();
    expect(await family.refusalOf(link.slice(0, 300))).toBe('HEARSAY_BAD_INVITE');
    const alone = await family.storage({ keepers: [] });
    await expect(alone.accept(link, { wait: true })).rejects.toEqual(code('BAD_CONFIG'));
    await family.storage({ listen: 'memory://other', keepers: [], storeForAnybody: { maxBytes: 2 ** 24 } });
    const elsewhere = await family.storage({ keepers: ['memory://other'] });
    await expect(elsewhere.accept(link)).rejects.toThrow(`another relay. If you trust ${RELAY}`);
    await expect(elsewhere.node.pals.redeem(link)).rejects.toEqual(code('BAD_INVITE'));
    expect([alone.node.groups, elsewhere.node.groups]).toEqual([[], []]);
  });

  test('a link needs group protocol v3, and works after an upgrade', async () => {
    const family = await Family.start();
    const ann = await family.ann({ groupProtocol: 2 });
    await expect(ann.invite('Bob')).rejects.toEqual(code('NOT_SUPPORTED'));
    await family.until(ann.board.upgrade());
    const link = await ann.invite('Bob');
    await ann.stop();
    const bob = await family.opener(link);
    await bob.say('tea');
    await bob.leave();
    await ann.visit();
    for (const { texts } of [ann, bob]) expect(texts).toEqual(['milk', 'tea']);
  });
});

describe('making a link', () => {
  test('`for` takes a name or oneself, and no other option', async () => {
    const { family, ann } = await sent();
    await (await ann.start()).open();
    for (const options of [{ for: '' }, { for: ann.person('Bob') }, { for: null }, { for: 'Cat', people: 2 }])
      await expect(family.until(ann.board.invite(options as never))).rejects.toEqual(code('BAD_CONFIG'));
    expect(ann.names).toEqual(['Ann', 'Bob']);
  });

  test('without a relay it fails, and leaves no person behind', async () => {
    const family = await Family.start();
    await expect((await family.ann({ keepers: [] })).invite('Bob')).rejects.toEqual(code('BAD_CONFIG'));
    const ann = await family.ann();
    const inviting = ann.board.invite({ for: 'Bob' }).catch((error: unknown) => error);
    while (ann.names.length < 2) await family.pass(10);
    await family.relay.stop();
    expect([await family.until(inviting), ann.names]).toEqual([code('UNREACHABLE'), ['Ann']]);
    await expect(ann.invite('Bob')).rejects.toEqual(code('UNREACHABLE'));
    await family.relay.start();
    expect((await family.opener(await ann.invite('Bob'))).texts).toEqual(['milk']);
  });

  test('the first link brings the history of earlier keys, and further ones rotate nothing', async () => {
    const family = await Family.start();
    const ann = await family.ann();
    await (await family.opener(await family.until(ann.board.invite()), { name: 'Eve' })).leave();
    await ann.remove('Eve');
    await family.pass();
    const links = [await ann.invite('Bob')];
    const { epoch } = ann;
    links.push(await ann.invite('Cat'), await ann.invite(ann.me));
    expect(ann.epoch).toBe(epoch);
    await ann.stop();
    await family.passDays(40);
    for (const link of links) expect((await (await family.opener(link)).stop()).texts).toEqual(['milk']);
  });

  test('a link gets the key of a concurrent rotation that did not know of it', async () => {
    const { family, ann, link } = await sent();
    const bob = await family.opener(link);
    await bob.invite('Eve');
    await bob.leave();
    const cats = await ann.visit(() => ann.invite('Cat'));
    await family.relay.stop();
    await (await bob.start()).open();
    await bob.remove('Eve');
    await family.relay.start();
    await family.pass(60_000);
    await bob.stop();
    expect((await family.opener(cats)).names).toEqual(['Ann', 'Bob', 'Cat']);
  });
});

describe('the end of a link', () => {
  test.each(['its text', 'its person'])('revoked by %s, it opens nothing, and its storages stay', async (by) => {
    const { family, ann, link } = await sent();
    const bob = await (await family.opener(link)).stop();
    await (await ann.start()).open();
    await family.until(ann.board.uninvite(by === 'its text' ? link : { for: ann.person('Bob') }));
    await family.until(ann.board.uninvite(link));
    await ann.say('later');
    await ann.leave();
    expect(ann.person('Bob').hasLink).toBeUndefined();
    expect(await family.refusalOf(link)).toBe('HEARSAY_INVITE_USED');
    await bob.visit();
    expect(bob.texts).toEqual(['milk', 'later']);
  });

  test('other links go on working if the remover vanishes at once', async () => {
    const { family, ann, link } = await sent();
    const eves = await ann.visit(() => ann.invite('Eve'));
    await (await ann.start()).open();
    await family.pass();
    await ann.remove('Eve');
    family.network.stall(ann.node.id);
    await family.pass(1_000);
    expect((await family.opener(link)).texts).toEqual(['milk']);
    expect(await family.refusalOf(eves)).toBe('HEARSAY_INVITE_USED');
    family.network.unstall(ann.node.id);
  });

  test('a dead link says so after its store has expired, and changes nothing on the device', async () => {
    const { family, ann, link } = await sent();
    await ann.visit(() => ann.remove('Bob'));
    await family.passDays(60);
    const thief = await (await family.storage()).open();
    await thief.say('mine');
    const { name } = thief.node;
    await expect(thief.accept(link, { as: 'board', bring: true })).rejects.toEqual(code('INVITE_USED'));
    expect([thief.node.name, thief.node.groups, thief.texts]).toEqual([name, ['board'], ['mine']]);
    expect(await thief.groupsOnDisk()).toBe(1);
  });

  test('a removed person reads nothing newer and writes nothing, until a new link readmits the storage', async () => {
    const { family, ann, link } = await sent();
    const bob = await (await family.opener(link)).leave();
    await ann.visit(async () => (await ann.remove('Bob'), ann.say('secret')));
    await bob.visit(() => bob.say('unwanted').catch(() => undefined));
    expect([await family.refusalOf(link), bob.texts.includes('secret')]).toEqual(['HEARSAY_INVITE_USED', false]);
    const second = await ann.visit(() => ann.invite('Bob'));
    expect(ann.texts).toEqual(['milk', 'secret']);
    await (await bob.start()).accept(second);
    await bob.say('back');
    await bob.leave();
    await ann.visit();
    expect([ann.names, ann.texts, bob.texts]).toEqual([['Ann', 'Bob'], ['milk', 'secret', 'back'], ann.texts]);
  });

  test('a removed person is told without meeting a member, and their link then says so there, too', async () => {
    const { family, ann, link } = await sent();
    const bob = await (await family.opener(link)).leave();
    await ann.visit(() => ann.remove('Bob'));
    await bob.visit(() => expect(bob.accept(link)).rejects.toEqual(code('INVITE_USED')));
    expect([bob.events.map(({ name }) => name), bob.names]).toEqual([['removed'], ['Ann']]);
  });

  test("its maker's removal ends it, or raises `open-link` where the remover may not", async () => {
    const { family, ann, link } = await sent();
    const bob = await family.opener(link);
    const [cats, eves] = [await bob.invite('Cat'), await bob.invite('Eve')];
    const cat = await family.opener(cats);
    const eve = await family.opener(eves);
    const [dans, fays] = [await eve.invite('Dan'), await eve.invite('Fay')];
    const dan = await family.opener(dans);
    await dan.invite(dan.me);
    await dan.leave();
    await ann.visit(() => family.until(ann.board.setRole(ann.person('Fay').id, 'admin')));
    await bob.remove('Eve');
    await family.pass();
    const warned = bob.events.filter(({ name }) => name === 'open-link').map(({ person }) => person);
    expect([warned, cat.names]).toEqual([[bob.person('Fay').id], ['Ann', 'Bob', 'Cat', 'Dan', 'Fay']]);
    expect([await family.refusalOf(dans), await family.refusalOf(fays)]).toEqual(['HEARSAY_INVITE_USED', 'none']);
  });
});

describe('absence', () => {
  test('a link brings the group back after a year without a visit, and again a year later', async () => {
    const { family, ann, link } = await sent();
    const cats = await ann.visit(() => ann.invite('Cat'));
    await family.passDays(365);
    const bob = await family.opener(link);
    await bob.say('tea');
    await bob.leave();
    await family.passDays(365);
    expect((await family.opener(cats)).texts).toEqual(['milk', 'tea']);
  });

  test("once the relay has deleted the group, a link asks for a member's visit, and works after it", async () => {
    const { family, ann, link } = await sent();
    await ann.visit();
    await family.passDays(402);
    expect(await family.refusalOf(link)).toBe('HEARSAY_UNREACHABLE');
    await ann.visit();
    expect((await family.opener(link)).texts).toEqual(['milk']);
  });
});
