/** The statements of v1 and v2 under the evaluation of v3. Nothing here verifies signatures. */
import { expect, test } from '@jest/globals';
import { V2MembershipLog } from '../../../../../src/extensions/groups/membership/v2/v2-membership-log.ts';
import { UpgradedMembershipLog } from '../../../../../src/extensions/groups/membership/upgrade/upgraded-membership-log.ts';
import {
  granting,
  redemption,
  withdrawal,
} from '../../../../../src/extensions/groups/invites/any-member/link-statements.ts';
import { freeKeys, keysUnder } from '../../../../../src/extensions/groups/invites/any-member/link-keys.ts';
import type { MembershipLog } from '../../../../../src/extensions/groups/membership/membership-log.ts';
import { signed } from '../../../../../src/extensions/groups/keys/keyring.ts';
import { RoleStatements } from '../../../../../src/extensions/groups/membership/v3/role-statements.ts';
import type { PeerId } from '../../../../../src/base/ids.ts';
import { seededRandom } from '../../../../../src/base/random.ts';
import { idOf } from '../../support/members.ts';
import { V1Signer, type SigningLog } from '../../support/v1-signer.ts';

const [ANN, BOB, CAT, DAN] = [1, 2, 3, 4].map(idOf) as [PeerId, PeerId, PeerId, PeerId];
const LINK = new Uint8Array(32);
const noSignature = (): Uint8Array => new Uint8Array(64);
const statementsOf = (log: SigningLog): Uint8Array[] => [...log.signed(true).values(), ...log.signed(false).values()];
const insideAt = ({ members }: MembershipLog): PeerId[] =>
  [...members.values()].flatMap(({ device, isIn }) => (isIn ? device : [])).sort();

type Rules<Log> = new (our: PeerId, creator: PeerId) => Log;

function logOf<Log extends SigningLog>(Version: Rules<Log>, our: PeerId, statements: readonly Uint8Array[]): Log {
  const log = new Version(our, ANN);
  log.merge(statements);
  return log;
}

/** @returns the statements that a device has after it has signed these */
function after<Log extends SigningLog>(
  Version: Rules<Log>,
  our: PeerId,
  statements: readonly Uint8Array[],
  say: (log: Log) => Iterable<object>,
): Uint8Array[] {
  const log = logOf(Version, our, statements);
  for (const body of say(log)) log.merge([signed(our, noSignature, body)]);
  return statementsOf(log);
}

/** Devices act on what they have heard, and hear each other now and then. */
function history(seed: number): readonly Uint8Array[] {
  const random = seededRandom(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const heard = new Map<PeerId, readonly Uint8Array[]>([[ANN, []]]);
  const stepsOfV1 = seed % 3 === 0 ? 10 : 0;
  let next = 1;
  const secret = (): string => (next += 1).toString(16).padStart(32, 'e');
  for (let step = 0; step < 30; step += 1) {
    // The steps of v1 use only what its signer has.
    const isOfV1 = step < stepsOfV1;
    const Version = (isOfV1 ? V1Signer : V2MembershipLog) as Rules<MembershipLog>;
    const our = pick([...heard.keys()]);
    const known = [...heard].flatMap(([device, all]) => (device === our || random.below(4) > 0 ? all : []));
    const log = logOf(Version, our, known);
    if (!log.isIn(our)) continue;
    const act = (say: (log: MembershipLog) => Iterable<object>): void =>
      void heard.set(our, after(Version, our, known, say));
    const welcome = (device: PeerId, person: PeerId): void => {
      const introduce = (one: MembershipLog): Iterable<object> => one.introduce({ person, name: 'A' }, () => LINK);
      heard.set(device, after(Version, device, [...heard.get(our)!, ...(heard.get(device) ?? [])], introduce));
    };
    const { person } = log.members.get(our)!;
    const other = pick([...log.members.keys()]);
    const [action, fresh] = [random.below(isOfV1 ? 5 : 9), idOf((next += 1))];
    const [key] = isOfV1 ? [] : freeKeys(log, '0'.repeat(64));
    if (action < 3) {
      const [device, isOwn] = [action === 0 && !log.isIn(other) ? other : fresh, action === 2];
      act((one) => one.admit(device, isOwn, 'A'));
      welcome(device, isOwn ? person : device);
    } else if (action < 5) {
      if (log.isIn(other) && log.mayRemove(other)) act((one) => one.remove(new Map([[other, step]]), secret, []));
    } else if (action === 5) act((one) => granting(one, fresh, { link: LINK, expiresMs: 1 }));
    else if (action === 6 && key !== undefined) {
      heard.set(our, [...known, ...redemption(LINK, key, { device: fresh, name: 'A' }, noSignature)]);
      welcome(fresh, fresh);
    } else if (action === 7) act((one) => withdrawal(one, keysUnder(one, our, false)));
    else act((one) => one.introduce({ person, name: 'A' }, () => LINK));
  }
  return [...heard.values()].flat();
}

test('without a statement of v3, an upgraded group has the members of v2, in any order of arrival', () => {
  const outcomeOf = ({ members }: MembershipLog): unknown =>
    [...members.values()].map(({ device, person, isIn, upTo }) => [device, isIn && person, upTo]).sort();
  const [first, count] = [Number(process.env['SEED'] ?? 0), Number(process.env['SEEDS'] ?? 20)];
  for (let seed = first; seed < first + count; seed += 1) {
    const v2 = logOf(V2MembershipLog, ANN, history(seed));
    const statements = statementsOf(v2);
    const v3 = logOf(UpgradedMembershipLog, ANN, statements.toReversed());
    expect([seed, outcomeOf(v3)]).toEqual([seed, outcomeOf(v2)]);
    expect([seed, outcomeOf(logOf(UpgradedMembershipLog, ANN, statementsOf(v3)))]).toEqual([seed, outcomeOf(v2)]);
    expect(v3.merge(statements)).toBe(false);
  }
});

/** Under v1, Ann has let in Bob, Bob has let in Cat, and Cat has let in Dan. */
const chain = [ANN, BOB, CAT].reduce<Uint8Array[]>(
  (all, by, i) => after(V1Signer, by, all, (log) => log.admit([BOB, CAT, DAN][i]!, false, 'A')),
  [],
);
const catsGrant = logOf(V1Signer, ANN, chain).evaluatedGrants.find(({ device }) => device === CAT)!.add;
const removalOfCat = { type: 'remove', device: CAT, adds: [catsGrant], keeps: [], upTo: 0, secret: '' };

test.each<[string, (log: MembershipLog) => Iterable<object>, PeerId[]]>([
  ['removed', (log) => log.remove(new Map([[BOB, 0]]), () => 'e'.repeat(64), []), [ANN, CAT, DAN]],
  ['outranked', (log) => new RoleStatements(log).setRole([CAT], 'admin', () => 0), [ANN, BOB, CAT, DAN]],
])('a member whom v3 has %s removes nobody by a statement of v1, whichever arrives first', (_, say, inside) => {
  const ofV3 = after(UpgradedMembershipLog, ANN, chain, say);
  const forged = signed(BOB, noSignature, removalOfCat);
  const late = logOf(UpgradedMembershipLog, ANN, ofV3);
  expect([late.merge([forged]), insideAt(late)]).toEqual([false, inside]);
  const early = logOf(UpgradedMembershipLog, ANN, [...chain, forged]);
  expect(insideAt(early)).toEqual([ANN, BOB]);
  // Anti-entropy offers the dropped statements again.
  early.merge(ofV3);
  early.merge(ofV3);
  expect(insideAt(early)).toEqual(inside);
});

test('the guests of a claimed device that never agreed stay', () => {
  const claimed = after(V2MembershipLog, ANN, [], (log) => log.admit(BOB, true, 'A'));
  const invited = after(V2MembershipLog, BOB, claimed, (log) => log.admit(CAT, false, 'A'));
  expect(insideAt(logOf(UpgradedMembershipLog, ANN, invited))).toEqual([ANN, BOB, CAT]);
});

test('the key of a link cannot announce an upgrade', () => {
  const granted = after(V2MembershipLog, ANN, [], (log) => granting(log, BOB, { link: LINK, expiresMs: 1 }));
  const log = logOf(V2MembershipLog, ANN, granted);
  expect(log.merge([signed(BOB, noSignature, { type: 'upgrade', place: log.grants[1]!.id, count: 9 })])).toBe(true);
  expect(log.isUpgraded).toBe(false);
});
