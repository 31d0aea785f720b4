/** The bounds outside of items that docs/reference/limits.md marks with "Reports". */
import { expect, test } from '@jest/globals';
import type { Effect, LossCode, PeerId } from '../../../src/index.ts';
import { MAX_FOLLOWED } from '../../../src/extensions/keepers/outbox-wire.ts';
import { MAX_MUTED } from '../../../src/extensions/keepers/push-wire.ts';
import { Contacts } from '../../../src/extensions/outbox/core/contacts.ts';
import { PushRegistrar } from '../../../src/extensions/outbox/push/push-registrar.ts';
import { MAX_NOTICES } from '../../../src/extensions/outbox/push/rings.ts';
import { MAX_BLOCKED, unblock } from '../../../src/pals/block-list.ts';
import { MAX_INVITES } from '../../../src/pals/invite-table.ts';
import { DisconnectedSubscribers, MAX_PEERS } from '../../../src/runtime/host/rumors/disconnected-subscribers.ts';
import { EchoGuard, MAX_PENDING } from '../../../src/wrapper/events/echo-guard.ts';
import { defineMarks } from '../../../src/marks/define-marks.ts';
import { Circles, eventsOf } from '../../extensions/items/circles.ts';

const beyond = (bound: number): PeerId[] => Array.from({ length: bound + 1 }, (_, at) => `${at}` as PeerId);
const reportsIn = (effects: readonly Effect[]) => effects.filter(({ type }) => type === 'report');
const evicted = (value: LossCode) => [{ report: { event: { name: 'evicted', value } } }];

test('an open invite that a newer one ends is a problem of the node', async () => {
  const town = new Circles();
  const { node, app } = await town.lender('Ann');
  await town.until(Promise.all(beyond(MAX_INVITES).map(() => node.pals.invite())));
  expect(JSON.stringify(await town.until(Promise.resolve(app.explain())))).toContain('too many invites');
});

test('an app is told once that messages will cause no notification', async () => {
  const town = new Circles();
  await town.startRelay();
  const { mum, ann, bob, cat } = await town.household({
    marks: defineMarks({ answer: { schema: String, notify: true } }),
  });
  await town.stop(mum, bob, cat);
  await town.stopRelay();
  await town.until(Promise.all(beyond(MAX_NOTICES + 1).map((text) => ann.app.publish('answer', text))));
  await town.settle();
  expect(eventsOf(ann, 'evicted')).toMatchObject([
    { value: 'notifications', reason: expect.stringContaining('notification') },
  ]);
});

test('a registration reports the blocked devices that it cannot mute', async () => {
  const codes: LossCode[] = [];
  const port = {
    trust: { listed: () => beyond(MAX_MUTED) },
    records: { contacts: { all: new Map() } },
    hears: () => [],
    evicted: (code: LossCode) => codes.push(code),
  };
  await new PushRegistrar(port as never, {} as never).register({} as never);
  expect(codes).toEqual(['muted-devices']);
});

test('a forgotten unblock is reported', () => {
  const saved = new Map(beyond(MAX_BLOCKED).map((peer, at) => [`/${at === 0 ? '' : 'un'}blocked/${peer}`, at]));
  expect(reportsIn(unblock({ saved, now: 0 }, ['0' as PeerId]))).toMatchObject(evicted('unblocks'));
});

test('contacts know when they have more outboxes than they follow', () => {
  const contacts = new Contacts([], { keepers: [] }, () => undefined);
  const overflows = beyond(MAX_FOLLOWED).map((peer) => {
    contacts.update(peer, { secret: new Uint8Array(1) });
    return contacts.hasUnfollowed;
  });
  expect(overflows.indexOf(true)).toBe(MAX_FOLLOWED);
});

test.each([true, undefined])('forgotten deliveries matter only at a target that echoes: %s', (echoes) => {
  const guard = new EchoGuard(echoes, ({ data }) => String(data));
  for (const data of beyond(MAX_PENDING)) guard.deliver({ mark: 'line', data }, 0, () => undefined);
  expect(guard.mayMissEcho).toBe(echoes === true);
});

test('the list of disconnected subscribers is incomplete for as long as it would have named one more', () => {
  const subscribers = new DisconnectedSubscribers();
  for (const peer of beyond(MAX_PEERS)) subscribers.add(peer, 1, 0);
  expect([subscribers.isIncomplete(0), subscribers.isIncomplete(60_001)]).toEqual([true, false]);
});

test('a disconnected subscriber who lacks nothing pushes out none that a close must name', () => {
  const subscribers = new DisconnectedSubscribers();
  const [lacking, ...others] = beyond(MAX_PEERS);
  subscribers.add(lacking!, 1, 0);
  for (const peer of others) subscribers.add(peer, 0, 0);
  expect([subscribers.isIncomplete(0), subscribers.recent(0)]).toEqual([false, [[lacking, 1]]]);
});
