import { describe, expect, test } from '@jest/globals';
import { CREATION } from '../../../../../src/extensions/groups/membership/statement-types.ts';
import {
  FORGET_BATCH,
  MAX_FORMER_AUTHORS,
} from '../../../../../src/extensions/groups/membership/v3/garbage-collection.ts';
import { oustingsIn, owesConsent } from '../../../../../src/extensions/groups/membership/v3/other-reigns.ts';
import { bodyFor } from '../../../../../src/extensions/groups/membership/v3/statement-codec.ts';
import { QUOTAS } from '../../../../../src/extensions/groups/membership/v3/standing.ts';
import { Device, settle } from './device.ts';

/** Ann owns the group, and has invited the others. */
function group() {
  const ann = new Device('Ann');
  const [bob, cat, mal] = [ann.invite('Bob'), ann.invite('Cat'), ann.invite('Mal')];
  settle(ann, bob, cat, mal);
  return { ann, bob, cat, mal, all: [ann, bob, cat, mal] };
}

function withAdmins(...names: readonly ('bob' | 'cat')[]) {
  const made = group();
  for (const name of names) made.ann.setRole(made[name], 'admin');
  settle(...made.all);
  return made;
}

/** The numbers of a device's messages that a reader shows. */
const counting = ({ log }: Device, author: Device, upTo: number) =>
  Array.from({ length: upTo }, (_, i) => i + 1).filter((number) => !log.roles.isVoid(author.id, number));

describe('members who follow different owners', () => {
  test("a newcomer's proof tells a former owner of her removal, and does not name the newcomer", () => {
    const { ann, bob } = group();
    bob.say(bob.changes.propose());
    settle(ann, bob);
    expect(oustingsIn(ann.log)).toEqual([]);
    bob.remove(ann);
    const zed = bob.invite('Zed');
    ann.log.merge([...zed.log.proofFor(ann.id).values()]);
    expect(ann.names).toEqual(['Ann', 'Bob', 'Cat', 'Mal']);
    expect(oustingsIn(ann.log)).toEqual([{ owner: bob.id, remover: bob.id }]);
  });

  test('a takeover needs consent, and a handover does not', () => {
    const { ann, bob, cat, all } = group();
    const owing = ({ log }: Device) => all.filter(({ id }) => owesConsent(log, [id])).map(({ name }) => name);
    ann.setRole(cat, 'owner');
    expect(owing(ann)).toEqual([]);
    settle(...all);
    bob.say(bob.changes.propose());
    settle(...all);
    cat.log.roles.follow(cat.log.roles.proposals[0]!.id);
    settle(...all);
    expect(owing(bob)).toEqual(['Ann', 'Mal']);
  });
});

describe('admins', () => {
  test('an admin removes a member whom the owner invited, and a member cannot', () => {
    const { bob, cat, mal, all } = withAdmins('bob');
    expect([bob.log.mayRemove(mal.id), cat.log.mayRemove(mal.id)]).toEqual([true, false]);
    bob.remove(mal);
    settle(...all);
    expect(cat.roles).toEqual({ Ann: 'owner', Bob: 'admin', Cat: 'member' });
  });

  test('nobody but the owner removes an admin, not even the member who invited her', () => {
    const { ann, bob, cat, all } = withAdmins('bob');
    const dan = cat.invite('Dan');
    settle(dan, ...all);
    ann.setRole(dan, 'admin');
    settle(dan, ...all);
    expect([ann, bob, cat].map(({ log }) => log.mayRemove(dan.id))).toEqual([true, false, false]);
    expect(bob.log.mayRemove(ann.id)).toBe(false);
  });

  test('an admin stays when she removes her own inviter', () => {
    const { ann, cat, all } = group();
    const dan = cat.invite('Dan');
    settle(dan, ...all);
    ann.setRole(dan, 'admin');
    settle(dan, ...all);
    dan.remove(cat);
    settle(dan, ...all);
    expect(ann.names).toEqual(['Ann', 'Bob', 'Dan', 'Mal']);
  });

  test('a demotion keeps the removals that the owner had seen, and no others', () => {
    const { ann, bob, cat, mal, all } = withAdmins('bob');
    bob.remove(mal);
    settle(...all);
    bob.remove(cat);
    ann.setRole(bob, 'member');
    settle(...all);
    expect(ann.roles).toEqual({ Ann: 'owner', Bob: 'member', Cat: 'member' });
  });

  test('a person whose removal a demotion undid gets a new key, and never the one that excluded her', () => {
    const { ann, bob, cat } = withAdmins('bob');
    bob.remove(cat);
    ann.setRole(bob, 'member');
    ann.hear(bob);
    expect([ann.log.mayRead(cat.id), ann.log.isKeyStale]).toEqual([false, true]);
    ann.tick();
    expect([ann.log.mayRead(cat.id), ann.log.isKeyStale]).toEqual([true, false]);
    expect(ann.log.secrets).not.toContain(bob.log.secrets[0]);
  });

  test('a second promotion does not revive a removal that came too late for the first', () => {
    const { ann, bob, cat, all } = withAdmins('bob');
    bob.remove(cat);
    ann.setRole(bob, 'member');
    settle(...all);
    ann.setRole(bob, 'admin');
    settle(...all);
    expect(ann.roles).toMatchObject({ Bob: 'admin', Cat: 'member' });
  });

  test('a promotion leaves a lost device out that the inviter had removed', () => {
    const { ann, cat, all } = group();
    const dan = cat.invite('Dan');
    const phone = dan.link('Phone');
    settle(dan, ...all);
    cat.remove(phone);
    settle(dan, ...all);
    ann.setRole(dan, 'admin');
    expect(ann.names).not.toContain('Phone');
  });

  test('of concurrent charters by two devices of the owner, the stricter applies', () => {
    const { ann, bob, cat, all } = withAdmins('bob');
    const phone = ann.link('Phone');
    ann.setRole(bob, 'member');
    phone.setRole(cat, 'admin');
    settle(phone, ...all);
    expect(cat.roles).toMatchObject({ Bob: 'member', Cat: 'member' });
  });

  test('once only admins may invite, earlier guests of members stay and later ones do not get in', () => {
    const { ann, bob, cat, all } = withAdmins('bob');
    cat.invite('Early');
    settle(...all);
    cat.invite('Late');
    ann.say(ann.changes.setInviters('admins'));
    ann.hear(cat);
    expect([ann.names, ann.log.isKeyStale]).toEqual([['Ann', 'Bob', 'Cat', 'Early', 'Mal'], true]);
    settle(...all);
    expect([bob.log.roles.mayInvite, cat.log.roles.mayInvite]).toEqual([true, false]);
  });
});

describe('removing a person', () => {
  test('it ends a device that the remover has never heard of', () => {
    const { ann, mal, all } = group();
    const phone = mal.link('Phone');
    ann.remove(mal);
    settle(phone, ...all);
    expect(ann.names).toEqual(['Ann', 'Bob', 'Cat']);
  });

  test('it ends a backup that the removal of a lost device had kept', () => {
    const { ann, mal, all } = group();
    const phone = mal.link('Phone');
    const spare = new Device('Spare', mal, true);
    const backup = phone.sign([...phone.log.admit(spare.id, true, 'Spare')][0]!);
    mal.say(mal.log.remove(new Map([[phone.id, 0]]), () => 'ab'.repeat(32), [mal.log.idOf(backup)]));
    settle(...all);
    const before = new Device('Witness', ann);
    before.log.merge([...ann.statements, backup]);
    ann.remove(mal);
    ann.log.merge([backup]);
    expect([before.log.isIn(spare.id), ann.log.isIn(spare.id)]).toEqual([true, false]);
  });

  test('of two devices that remove each other, the first one stays', () => {
    const { ann, bob, all } = group();
    const phone = bob.link('Phone');
    phone.remove(phone, bob);
    bob.remove(phone);
    settle(...all.filter((one) => one !== bob));
    ann.log.merge([...phone.statements, ...bob.statements]);
    expect(ann.names).toEqual(['Ann', 'Bob', 'Cat', 'Mal']);
  });

  test('a removed device does not return by a dispute in which it takes no part', () => {
    const ann = new Device('Ann');
    const [laptop, phone] = [ann.link('Laptop'), ann.link('Phone')];
    settle(ann, laptop, phone);
    laptop.remove(ann, phone);
    phone.remove(laptop);
    ann.say(ann.log.rotateKey(() => 'ab'.repeat(32)));
    laptop.log.merge([...phone.statements, ...ann.statements]);
    expect(laptop.names).toEqual(['Laptop']);
  });

  test('a removed device does not return by linking devices, even if those remove each other', () => {
    const ann = new Device('Ann');
    const [laptop, phone] = [ann.link('Laptop'), ann.link('Phone')];
    settle(ann, laptop, phone);
    laptop.remove(ann, phone);
    phone.remove(laptop);
    const [tablet, watch] = [ann.link('Tablet'), ann.link('Watch')];
    laptop.log.merge([...phone.statements, ...ann.statements]);
    expect(laptop.names).toEqual(['Laptop']);
    tablet.hear(ann);
    tablet.remove(watch);
    watch.remove(tablet);
    laptop.log.merge([...tablet.statements, ...watch.statements]);
    expect(laptop.names).toEqual(['Laptop']);
  });

  test('the target of a removal that is on its way does not get the key by naming its secret again', () => {
    const { ann, cat, mal } = group();
    ann.remove(mal);
    for (const one of [cat, mal]) one.log.merge(ann.log.keyProof);
    mal.say(mal.log.rotateKey(() => ann.log.secrets[0]!));
    cat.hear(mal);
    expect([cat.log.secrets, cat.log.isIn(mal.id), cat.log.mayRead(mal.id)]).toEqual([ann.log.secrets, true, false]);
  });

  test('a removed inviter cannot undo an admission with the key of her link', () => {
    const { ann, mal, all } = group();
    const [key, dan] = [new Device('Key', mal), new Device('Dan', mal)];
    mal.say([...mal.log.admit(key.id, false, 'link')].map((add) => ({ ...add, isKey: true })));
    const origin = { place: mal.log.grants.find(({ device }) => device === key.id)!.id, count: 1 };
    const add = key.sign(
      bodyFor({ type: 'add', ...origin, device: dan.id, isOwn: false, name: 'Dan', reign: CREATION }),
    );
    const goodbye = (keeps: string[]) =>
      key.sign(bodyFor({ type: 'remove', ...origin, ends: [origin.place], keeps, upTo: 0 }));
    for (const one of all) one.log.merge([...mal.statements, add, goodbye([ann.log.idOf(add)])]);
    ann.remove(mal);
    for (const one of [ann, mal]) one.log.merge([goodbye([])]);
    expect([ann, mal].map(({ log }) => log.isIn(dan.id))).toEqual([true, false]);
  });

  test('a person who was removed, invited again and then left, counts as having left', () => {
    const { ann, mal, all } = group();
    ann.remove(mal);
    settle(...all);
    expect(ann.log.isRemoved(mal.id)).toBe(true);
    ann.admit(mal);
    mal.remove(mal);
    settle(...all);
    expect([ann.log.isIn(mal.id), ann.log.isRemoved(mal.id), mal.log.hasLeft]).toEqual([false, false, true]);
  });

  test('a removal by an admin who is removed concurrently is signed again', () => {
    const { ann, bob, cat, mal } = withAdmins('bob');
    bob.remove(mal);
    cat.hear(bob);
    ann.remove(bob);
    cat.hear(ann);
    expect(cat.log.suspended).toEqual([mal.id]);
    cat.tick();
    settle(ann, cat);
    expect(cat.names).toEqual(['Ann', 'Cat']);
  });
});

describe('readers', () => {
  test('a promotion does not revive what a reader wrote', () => {
    const { ann, bob, mal, all } = withAdmins('bob');
    mal.messages = 2;
    bob.setRole(mal, 'reader');
    settle(...all);
    expect([ann.roles['Mal'], counting(ann, mal, 4)]).toEqual(['reader', [1, 2]]);
    mal.messages = 4;
    ann.setRole(mal, 'member');
    expect(counting(ann, mal, 6)).toEqual([1, 2, 5, 6]);
  });

  test('a reader links devices, which are readers, and invites nobody', () => {
    const { ann, mal, all } = group();
    mal.invite('Early');
    settle(...all);
    ann.setRole(mal, 'reader');
    settle(...all);
    const phone = mal.link('Phone');
    const unanswered = new Device('Unanswered', mal);
    mal.say(mal.log.admit(unanswered.id, true, 'Unanswered'));
    mal.invite('Late');
    settle(...all);
    expect(ann.roles).toMatchObject({ Early: 'member', Phone: 'reader', Unanswered: 'reader' });
    expect([ann.names.includes('Late'), counting(ann, phone, 1), counting(ann, unanswered, 1)]).toEqual([
      false,
      [],
      [],
    ]);
  });

  test('a reader cannot silence a member by claiming her device', () => {
    const { ann, cat, mal, all } = group();
    ann.setRole(mal, 'reader');
    settle(...all);
    mal.say(mal.log.admit(cat.id, true, 'Cat'));
    settle(...all);
    expect([ann.roles['Cat'], counting(ann, cat, 1)]).toEqual(['member', [1]]);
  });

  test('if two admins disagree, the restriction holds until one has seen it', () => {
    const { bob, cat, mal, all } = withAdmins('bob', 'cat');
    cat.setRole(mal, 'reader');
    cat.setRole(mal, 'member');
    bob.setRole(mal, 'reader');
    settle(...all);
    expect(cat.roles['Mal']).toBe('reader');
    cat.setRole(mal, 'member');
    expect(cat.roles['Mal']).toBe('member');
  });
});

describe('succession', () => {
  test('after a handover the founder can leave, and the new owner removes her guests', () => {
    const { ann, bob, cat, mal, all } = group();
    ann.setRole(bob, 'owner');
    expect(ann.roles).toMatchObject({ Ann: 'admin', Bob: 'owner' });
    ann.remove(ann);
    settle(...all);
    bob.remove(mal);
    cat.hear(bob);
    expect(cat.roles).toEqual({ Bob: 'owner', Cat: 'member' });
  });

  test('a device that was away follows several handovers, and a newcomer follows her inviter', () => {
    const { ann, bob, cat, mal } = group();
    ann.setRole(bob, 'owner');
    settle(ann, bob, cat);
    bob.setRole(cat, 'owner');
    settle(ann, bob, cat);
    cat.remove(ann);
    mal.hear(cat);
    const roles = { Bob: 'admin', Cat: 'owner', Mal: 'member' };
    expect([mal.roles, cat.invite('Dan').roles]).toEqual([roles, { ...roles, Dan: 'member' }]);
  });

  test('a former owner cannot take the group back from those who followed, also after a restart', () => {
    const { ann, bob, cat, mal } = group();
    const earlier = new Device('Ann');
    earlier.hear(ann);
    ann.setRole(bob, 'owner');
    settle(ann, bob, cat);
    earlier.say(earlier.changes.setRole([mal.id], 'owner', () => 0));
    cat.hear(earlier);
    cat.restart();
    expect(cat.roles['Bob']).toBe('owner');
    expect(cat.log.roles.proposals).toEqual([{ id: expect.any(String), by: ann.id, owner: mal.id, isRival: true }]);
  });

  test('nobody follows a proposal without its user, whose other devices then follow', () => {
    const { ann, bob, cat, mal } = group();
    const phone = cat.link('Phone');
    settle(bob, cat, phone, mal);
    bob.say(bob.changes.propose());
    settle(bob, cat, phone, mal);
    expect([bob, cat].map(({ roles }) => roles['Bob'])).toEqual(['owner', 'member']);
    cat.log.roles.follow(cat.log.roles.proposals[0]!.id);
    bob.remove(ann);
    settle(bob, cat, phone, mal);
    expect([cat, phone, mal].map(({ names }) => names.includes('Ann'))).toEqual([false, false, true]);
    expect(bob.invite('Dan').roles['Bob']).toBe('owner');
  });

  test('devices that follow different owners do not replace the key for ever over a removal', () => {
    const { bob, cat, mal } = group();
    bob.say(bob.changes.propose());
    bob.tick();
    bob.remove(mal);
    settle(bob, cat);
    expect([bob.log.isIn(mal.id), cat.log.isIn(mal.id), cat.log.secrets]).toEqual([false, true, bob.log.secrets]);
  });

  test('a handover by a device that was removed meanwhile is a proposal for those who did not follow', () => {
    const { ann, bob, cat, all } = group();
    const phone = ann.link('Phone');
    settle(phone, ...all);
    phone.setRole(bob, 'owner');
    settle(phone, bob);
    ann.remove(phone);
    cat.hear(ann);
    cat.hear(bob);
    expect([cat.roles['Ann'], cat.log.roles.proposals.map(({ owner }) => owner)]).toEqual(['owner', [bob.id]]);
  });

  test('an owner who is back dismisses a proposal with her next charter', () => {
    const { ann, bob, cat, mal, all } = group();
    mal.say(mal.changes.propose());
    settle(...all);
    expect(cat.log.roles.proposals).toHaveLength(1);
    ann.setRole(bob, 'admin');
    cat.hear(ann);
    expect(cat.log.roles.proposals).toEqual([]);
  });
});

describe('a long life', () => {
  /** Lets guests in who write so many messages, and removes them. */
  function churn(host: Device, count: number, messages: number): readonly Device[] {
    return Array.from({ length: count }, () => {
      const guest = new Device(`Guest ${host.signatures}`, host);
      host.say(host.log.admit(guest.id, false, 'Guest'));
      guest.messages = messages;
      host.remove(guest);
      host.tick();
      return guest;
    });
  }

  test('the log does not grow with guests who wrote nothing', () => {
    const { ann } = group();
    const before = ann.statements.length;
    churn(ann, QUOTAS.add + 1, 0);
    expect(ann.statements.length).toBeLessThan(before + 2 * FORGET_BATCH + 4);
    expect([ann.log.mayAdd(), ann.names]).toEqual([true, ['Ann', 'Bob', 'Cat', 'Mal']]);
  });

  test('the messages of the most recent former members go on counting', () => {
    const ann = new Device('Ann');
    const guests = churn(ann, MAX_FORMER_AUTHORS + FORGET_BATCH, 3);
    const upTo = guests.map(({ id }) => ann.log.members.get(id)?.upTo ?? 0);
    expect(upTo).toEqual(guests.map((_, i) => (i < FORGET_BATCH ? 0 : 3)));
  });

  test('a former member who wrote for an app is never forgotten, and displaces no other author', () => {
    const ann = new Device('Ann');
    const [caller] = churn(ann, 1, 3);
    caller!.hasAppEntries = true;
    const guests = churn(ann, MAX_FORMER_AUTHORS + FORGET_BATCH, 3);
    const upTo = [caller!, ...guests].map(({ id }) => ann.log.members.get(id)?.upTo ?? 0);
    expect(upTo).toEqual([3, ...guests.map((_, i) => (i < FORGET_BATCH ? 0 : 3))]);
  });

  test('a member who was away does not bring a forgotten person back, who learns that she is out', () => {
    const { ann, bob, mal } = group();
    ann.remove(mal);
    churn(ann, FORGET_BATCH, 0);
    expect(ann.log.members.has(mal.id)).toBe(false);
    ann.hear(bob);
    mal.log.merge([...ann.log.proofFor(mal.id).values()]);
    expect([ann, mal].map(({ log }) => log.isIn(mal.id))).toEqual([false, false]);
  });

  test('a proposal stays valid when the inviter forgets the person who signed it', () => {
    const { ann, bob, cat, mal } = group();
    bob.say(bob.changes.propose());
    settle(bob, cat);
    cat.log.roles.follow(cat.log.roles.proposals[0]!.id);
    bob.setRole(cat, 'owner');
    settle(bob, cat);
    ann.remove(bob);
    churn(ann, FORGET_BATCH, 0);
    expect(ann.log.members.has(bob.id)).toBe(false);
    mal.hear(ann);
    mal.hear(cat);
    mal.restart();
    expect([mal.names.includes('Bob'), mal.log.roles.proposals.map(({ owner }) => owner)]).toEqual([false, [cat.id]]);
    mal.log.roles.follow(mal.log.roles.proposals[0]!.id);
    mal.tick();
    expect(mal.roles['Cat']).toBe('owner');
  });

  test('a key that arrives ahead of a forget is withheld from those whom it may have dropped', () => {
    const { ann, bob, mal } = group();
    ann.remove(mal);
    churn(ann, FORGET_BATCH + 1, 0);
    bob.log.merge(ann.log.keyProof);
    expect([bob.log.isIn(mal.id), bob.log.mayRead(mal.id), bob.log.mayRead(ann.id)]).toEqual([true, false, true]);
    bob.hear(ann);
    expect([bob.log.isIn(mal.id), bob.log.mayRead(bob.id)]).toEqual([false, true]);
  });

  test('a restored backup displaces nobody in a full group', () => {
    const ann = new Device('Ann');
    const backup = ann.sign([...ann.log.admit(new Device('Spare', ann).id, true, 'Spare')][0]!);
    for (let i = 0; ann.log.mayAdd(); i += 1) ann.say(ann.log.admit(new Device(`Guest ${i}`, ann).id, false, 'Guest'));
    expect(ann.names).toHaveLength(256);
    ann.log.merge([backup]);
    expect(ann.names).toHaveLength(257);
  });
});
