/** The limits on fetching the last messages of a device that has left. */
import { expect, test } from '@jest/globals';
import type { MembershipLog } from '../../../../src/extensions/groups/membership/membership-log.ts';
import { NonMemberSyncGate } from '../../../../src/extensions/groups/membership/non-member-sync-gate.ts';
import { createIdentity } from '../../../../src/transport/identity.ts';

const { id: peer } = createIdentity();

/** A gate whose neighbour `peer` is no longer a member, and has just asked for the summaries. */
function greeted({ isRemoved = false, lacksMessages = true } = {}): NonMemberSyncGate {
  const members = {
    members: new Map([[peer, { device: peer, person: peer, isIn: false, upTo: 1 }]]),
    isOutside: () => true,
    isRemoved: () => isRemoved,
    proofFor: () => new Map(),
  } as unknown as MembershipLog;
  const ignore = (): void => undefined;
  const log = { lacks: () => lacksMessages, lineOf: () => undefined };
  const gate = new NonMemberSyncGate({ members, log, send: ignore, forget: ignore, poll: ignore });
  gate.receive(peer, { type: 'want', name: '', summary: null });
  return gate;
}

test('outside its grace period, a device that has left may deliver missing messages and no other data', () => {
  const gate = greeted();
  expect(['log', 'secrets', 'map'].filter((name) => gate.mayGive(peer, name))).toEqual(['log']);
  expect(greeted({ lacksMessages: false }).mayGive(peer, 'log')).toBe(false);
  expect(greeted({ isRemoved: true }).mayGive(peer, 'log')).toBe(false);
});

test('a device that has left and never delivers is asked 32 times, also across links', () => {
  const gate = greeted();
  let requests = 0;
  for (; requests < 100 && gate.mayGive(peer, 'log'); requests += 1) {
    gate.sent(peer, { type: 'want', name: 'log', summary: {} });
    gate.left(peer);
    gate.receive(peer, { type: 'want', name: '', summary: null });
  }
  expect(requests).toBe(32);
});
