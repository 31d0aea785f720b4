/**
 * Evaluates the membership statements of group protocol v2 (docs/protocol/appendix-v2.md). Devices with the same
 * statements find the same members, and no clock takes part. Sans-I/O.
 *
 *   - The creator is a member. Every member can admit other people, and devices of their own.
 *   - A member can remove those whom they admitted, directly or through others. A person's devices can remove each
 *     other.
 *   - A removal names the removed device's statements and messages that still count. Its author can correct that list
 *     with a later removal.
 *   - If two devices of a person remove each other, the one that was admitted first stays.
 *   - A new admission restores no earlier rights.
 *   - A link key signs a goodbye once it has admitted somebody. If it signs two, two people hold it, and neither
 *     admission counts.
 */
import type { PeerId } from '../../../../base/ids.ts';
import { resolveConflicts, type Claim } from '../conflict-resolution.ts';
import { personAt, type MembershipState, type EvaluatedGrant } from '../log-evaluation-result.ts';
import { StatementIndex } from './statement-index.ts';
import { byAge, CREATION, type SignedStatement } from '../statement-types.ts';

/** The most open grants in a group, and the most that one person has signed (our choice). */
export const MAX_DEVICES = 256;
export const MAX_ADMITTED = 32;
/** The most grants in a group, including those that have ended. */
export const MAX_GRANTS: number = 4 * MAX_DEVICES;
/** The most statements that are stored although they do not count, since a later statement can make them count. */
const MAX_IDLE = 1_024;

const FIRST = { add: CREATION, isKey: false, since: 0, under: undefined, home: undefined };

/** Evaluates people from the creator downwards, so all who have authority over a person are decided first. */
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

/** Whether the limits allow one more grant by the person who holds `by`. */
export function hasRoom(grants: readonly EvaluatedGrant[], by: EvaluatedGrant | undefined): boolean {
  const open = grants.filter(({ ends }) => ends.length === 0);
  const letIn = open.filter(({ under }) => by !== undefined && under !== undefined && personAt(under) === personAt(by));
  return open.length < MAX_DEVICES && letIn.length < MAX_ADMITTED;
}

/** The grant that a statement makes, if it is an `add`. */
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
 * The statements of a person's devices, and the removals by people above them, as claims in order of seniority.
 * @param counted the counting statements of the people above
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
  const isConfirmed = (grantId: string): boolean =>
    [...above].some(({ statement }) => statement.type === 'remove' && statement.ends.includes(grantId));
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

/** Puts removals first, the newest leading: only the newest removal of a device counts, so it must win a cycle. */
function removalsFirst(statements: readonly SignedStatement[]): readonly SignedStatement[] {
  const isRemoval = ({ statement }: SignedStatement): boolean => statement.type === 'remove';
  return [...statements.filter(isRemoval).reverse(), ...statements.filter((one) => !isRemoval(one))];
}

const NONE: ReadonlySet<string> = new Set();
