/**
 * The rules by which statements make members. Everybody who has the same statements finds the same members. Pure.
 *
 *   - The creator is in. Every member can let others in, and own devices.
 *   - You can remove those whom you let in, and those whom they let in. Your devices can remove each other.
 *   - A removal names what still counts of the removed device. Its author can correct that later.
 *   - If two devices of a person remove each other, the one that was there first stays.
 *   - Being let in again brings no old rights back.
 *   - A key that is no device says goodbye once it has let somebody in. If it does so twice, two people have it, and
 *     nobody stays by its word.
 *
 * No clock takes part. `roll.ts` has the rules of groups that existed before.
 */
import type { PeerId } from '../../../base/ids.ts';
import { resolveConflicts } from '../conflict-resolution.ts';
import type { Claim } from '../conflict-resolution.ts';
import { personAt } from '../membership-state.ts';
import type { MembershipState, EvaluatedGrant } from '../membership-state.ts';
import { StatementIndex } from './statement-index.ts';
import { byAge, CREATION } from '../statements.ts';
import type { SignedStatement } from '../statements.ts';

/** Devices in a group, and devices that one person has let in (our choice). Those that left do not count. */
export const MAX_DEVICES = 256;
export const MAX_ADMITTED = 32;
/** The same with those that left. */
const MAX_GRANTS: number = 4 * MAX_DEVICES;
/** Statements that do not count now. */
const MAX_IDLE = 1_024;

const FIRST = { add: CREATION, isKey: false, since: 0, under: undefined, home: undefined };

/**
 * Goes from the creator downwards, one person after the other. So when it reads what a person has said, it knows what
 * those above have said.
 */
export function evaluateV2(creator: PeerId, given: Iterable<SignedStatement>): MembershipState {
  const index = new StatementIndex(creator, given);
  const grants: EvaluatedGrant[] = [];
  const counted = new Map<string, SignedStatement>();
  const idle = new Map<string, SignedStatement>();
  const rest: EvaluatedGrant[] = [];
  const people: EvaluatedGrant[] = [{ ...FIRST, device: creator, ends: [] }];
  for (const first of people) {
    const devices = devicesOf(first, index);
    const counts = resolveConflicts(claimsOf(devices, index, counted));
    for (const grant of devices) {
      grant.ends.push(...index.removalsOf(grant.add).filter(({ id }) => counts.has(id)));
      const isIn =
        (grant === first || (counts.has(grant.add) && grants.includes(first))) &&
        grants.length < MAX_GRANTS &&
        (grant.ends.length > 0 || hasRoom(grants, grant.under));
      if (isIn) grants.push(grant);
      for (const one of index.at(grant.add, grant.device)) {
        const isCounted = isIn && counts.has(one.id);
        (isCounted ? counted : idle).set(one.id, one);
        if (one.statement.type === 'add' && !index.isOwn(one)) (isCounted ? people : rest).push(...grantBy(one, grant));
      }
    }
  }
  for (const grant of rest) {
    if (idle.size >= MAX_IDLE) break;
    for (const one of index.at(grant.add, grant.device)) {
      idle.set(one.id, one);
      rest.push(...grantBy(one, grant));
    }
  }
  return { grants, counted, stored: new Map([...counted, ...[...idle].slice(0, MAX_IDLE)]) };
}

/** Whether that device may let one more in. */
export function hasRoom(grants: readonly EvaluatedGrant[], by: EvaluatedGrant | undefined): boolean {
  const open = grants.filter(({ ends }) => ends.length === 0);
  const letIn = open.filter(({ under }) => by !== undefined && under !== undefined && personAt(under) === personAt(by));
  return open.length < MAX_DEVICES && letIn.length < MAX_ADMITTED;
}

/** The place that this statement makes, if it lets somebody in. */
function grantBy(
  { id, statement }: SignedStatement,
  under: EvaluatedGrant,
  home?: EvaluatedGrant,
): readonly EvaluatedGrant[] {
  if (statement.type !== 'add') return [];
  return [
    {
      add: id,
      device: statement.device,
      isKey: statement.isKey === true,
      since: home === undefined ? 0 : statement.count,
      under,
      home,
      ends: [],
    },
  ];
}

function devicesOf(first: EvaluatedGrant, index: StatementIndex): readonly EvaluatedGrant[] {
  const devices = [first];
  for (const grant of devices)
    for (const one of index.at(grant.add, grant.device))
      if (index.isOwn(one)) devices.push(...grantBy(one, grant, first));
  return devices.slice(0, MAX_GRANTS);
}

/**
 * What a person's devices have said, with the removals by those above. Who was there first comes first.
 * @param counted what those above have said
 */
function claimsOf(
  devices: readonly EvaluatedGrant[],
  index: StatementIndex,
  counted: ReadonlyMap<string, SignedStatement>,
): readonly Claim[] {
  const own = devices
    .map((grant) => ({ grant, all: index.at(grant.add, grant.device) }))
    .sort((a, b) => a.grant.since - b.grant.since || (a.grant.add < b.grant.add ? -1 : 1));
  const above = new Set(devices.flatMap(({ add }) => index.removalsOf(add).filter(({ id }) => counted.has(id))));
  const isConfirmed = (place: string): boolean =>
    [...above].some(({ statement }) => statement.type === 'remove' && statement.ends.includes(place));
  const excludedBy = (removal: SignedStatement): ReadonlySet<string> => {
    const { id, statement } = removal;
    if (statement.type !== 'remove') return NONE;
    const { place: from, device, ends, keeps } = statement;
    const ended = own.flatMap(({ grant, all }) => (ends.includes(grant.add) ? all : []));
    const author = own.find(({ grant }) => grant.add === from);
    const others = (author?.all ?? []).filter(
      (one) => one.id !== id && one.statement.type === 'remove' && one.statement.device === device,
    );
    const isGoodbye = author?.grant.isKey === true && author.grant.device === device;
    const isDoubtful = isGoodbye && others.length > 0 && !isConfirmed(from);
    const before = isDoubtful ? [] : others.filter((one) => byAge(one, removal) < 0);
    const kept = new Set([id, ...(isDoubtful ? others.map((one) => one.id) : keeps)]);
    return new Set([...ended.filter((one) => !kept.has(one.id)), ...before].map((one) => one.id));
  };
  return [
    ...[...above].map((one) => ({ id: one.id, excludes: excludedBy(one) })),
    ...own.flatMap(({ grant, all }) =>
      removalsFirst(all).map((one) => ({
        id: one.id,
        ...(grant.home !== undefined && { needs: grant.add }),
        excludes: excludedBy(one),
      })),
    ),
  ];
}

/** The newest removal of a device is the one that counts, so it also comes first where devices remove each other. */
function removalsFirst(statements: readonly SignedStatement[]): readonly SignedStatement[] {
  const isRemoval = ({ statement }: SignedStatement): boolean => statement.type === 'remove';
  return [...statements.filter(isRemoval).reverse(), ...statements.filter((one) => !isRemoval(one))];
}

const NONE: ReadonlySet<string> = new Set();
