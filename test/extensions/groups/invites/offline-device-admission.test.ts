/** What a spare key can do, and what ends it. */
import { expect, test } from '@jest/globals';
import { admitOffline, membersOf } from '../../../../src/extensions/groups/invites/offline-device-admission.ts';
import { contextOf } from '../../../../src/extensions/groups/keys/group-credentials.ts';
import { shortHash, signed } from '../../../../src/extensions/groups/keys/keyring.ts';
import { concat } from '../../../../src/base/util/concat.ts';
import { createIdentity, type Identity } from '../../../../src/transport/identity.ts';

const [laptop, phone, spare, next] = Array.from({ length: 4 }, () => createIdentity()) as [
  Identity,
  Identity,
  Identity,
  Identity,
];
const group = { creator: laptop.id, secret: new Uint8Array(32).fill(1), rules: 2 };
const withPhone = admitOffline([], group, laptop, phone, 'Ann');
const inFile = admitOffline(withPhone, group, laptop, spare, 'backup');
const restored = admitOffline(inFile, group, spare, next, 'Ann');

/** The phone removes the laptop, and has never seen the file. */
function afterRemoval(unseen: readonly string[]): readonly Uint8Array[] {
  const members = membersOf(group, phone.id, withPhone);
  const said = members.remove(new Map([[laptop.id, 0]]), () => '0'.repeat(32), unseen);
  const sign = (bytes: Uint8Array): Uint8Array => phone.sign(concat([contextOf(group), bytes]));
  return [...withPhone, ...Array.from(said, (one) => signed(phone.id, sign, one))];
}
const isIn = (roll: readonly Uint8Array[], device: Identity): boolean =>
  membersOf(group, phone.id, roll).isIn(device.id);

test('a spare key lets in a new device', () => {
  expect([isIn(inFile, next), isIn(restored, next)]).toEqual([false, true]);
});

test('a backup of a lost laptop goes on working if whoever removes the laptop knows of it, and else it ends', () => {
  const unseen = inFile.filter((one) => !withPhone.includes(one)).map(shortHash);
  const outcome = (roll: readonly Uint8Array[]): readonly boolean[] =>
    [laptop, phone, next].map((device) => isIn([...roll, ...restored], device));
  expect(outcome(afterRemoval(unseen))).toEqual([false, true, true]);
  expect(outcome(afterRemoval([]))).toEqual([false, true, false]);
});
