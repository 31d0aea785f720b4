/** `pals.redeem` and `node.accept` with `wait`. */
import { expect, test } from '@jest/globals';
import { implementationOf } from '../../src/base/util/public-api-facade.ts';
import type { ExtensionsPart } from '../../src/node/root/extensions-part.ts';
import type { HearsayNode } from '../../src/index.ts';
import { ManualClock } from '../support/clock.ts';
import { next, TestNetwork } from '../support/nodes.ts';

const wait = { wait: true } as const;
const failedDial = (node: HearsayNode): Promise<unknown> => next(node.events$, ({ type }) => type === 'dial-failed');
const outcomeOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

/** Ann has made a link, and left. */
async function away<T>(invite: (ann: HearsayNode) => Promise<T>) {
  const net = new TestNetwork();
  const ann = await net.node('ann');
  const link = await invite(ann);
  await ann.close();
  return { net, link, back: () => net.node('ann', {}, ann.remains) };
}

test('redeem resolves for each caller when the inviter returns', async () => {
  const { net, link, back } = await away((ann) => ann.pals.invite());
  const bob = await net.node('bob');
  const calls = [bob.pals.redeem(link, wait), bob.pals.redeem(`https://app.example/#${link}`, wait)];
  await failedDial(bob);
  expect(bob.pals.waiting()).toEqual([link]);
  const ann = await back();
  expect(await Promise.all(calls)).toEqual([ann.id, ann.id]);
  expect([bob.pals.mutuals(), bob.pals.waiting()]).toEqual([[ann.id], []]);
});

test('a restarted node goes on waiting without a call', async () => {
  const { net, link, back } = await away((ann) => ann.pals.invite());
  const before = await net.node('bob');
  const outcome = outcomeOf(before.pals.redeem(link, wait));
  await before.close();
  expect(await outcome).toMatchObject({ code: 'HEARSAY_CLOSED', field: 'wait' });
  const bob = await net.node('bob', {}, before.remains);
  const ann = await back();
  expect(await next(bob.pals.changes$, ({ type }) => type === 'near')).toMatchObject({ peer: ann.id });
});

test.each([false, true])('accept joins under its name after a restart (anyMember: %s)', async (anyMember) => {
  const { net, link, back } = await away(async (ann) => {
    const trip = await ann.group('trip');
    await trip.send('hello');
    return trip.invite({ anyMember });
  });
  const before = await net.node('bob');
  const outcome = outcomeOf(before.accept(link, { ...wait, as: 'ours' }));
  await failedDial(before);
  await before.close();
  expect(await outcome).toMatchObject({ code: 'HEARSAY_CLOSED' });
  const bob = await net.node('bob', {}, before.remains);
  await back();
  const group = await bob.accept(link, wait);
  expect([group.name, group.history.map(({ data }) => data), bob.pals.waiting()]).toEqual(['ours', ['hello'], []]);
});

test('accept waits with a link into the shared group that has its name', async () => {
  const net = new TestNetwork();
  const [ann, bob] = [await net.node('ann'), await net.node('bob')];
  const trip = await ann.group('trip');
  const joined = await bob.accept(await trip.invite());
  const link = await trip.invite();
  const gone = next(bob.events$, ({ type }) => type === 'link-down');
  await Promise.all([ann.close(), gone]);
  await expect(bob.accept(link, { as: 'trip' })).rejects.toMatchObject({ code: 'HEARSAY_UNREACHABLE' });
  const call = bob.accept(link, { ...wait, as: 'trip' });
  await net.node('ann', {}, ann.remains);
  expect(await call).toBe(joined);
});

test('a refusal ends the wait for good, with an event', async () => {
  const { net, link, back } = await away(async (ann) => {
    const revoked = await ann.pals.invite();
    await ann.pals.uninvite(revoked);
    return revoked;
  });
  const bob = await net.node('bob');
  const event = next(bob.events$, ({ type }) => type === 'invite-failed');
  const outcome = outcomeOf(bob.pals.redeem(link, wait));
  await failedDial(bob);
  const ann = await back();
  expect(await outcome).toMatchObject({ code: 'HEARSAY_BAD_INVITE' });
  expect(await event).toEqual({ type: 'invite-failed', peer: ann.id, error: await outcome });
  await bob.close();
  expect((await net.node('bob', {}, bob.remains)).pals.waiting()).toEqual([]);
});

test('the wait ends when the link expires', async () => {
  const { net, link } = await away((ann) => ann.pals.invite({ ttlMs: 60_000 }));
  const clock = new ManualClock(Date.now());
  const bob = await net.node('bob', { clock });
  bob.events$.subscribe(({ type }) => type === 'dial-failed' && setImmediate(() => clock.advance(30_000)));
  await expect(bob.pals.redeem(link, wait)).rejects.toMatchObject({ code: 'HEARSAY_INVITE_EXPIRED' });
});

test('a node waits with at most 16 links, and uninvite ends a wait', async () => {
  const { net, link: links } = await away((ann) => Promise.all(Array.from({ length: 17 }, () => ann.pals.invite())));
  const bob = await net.node('bob');
  const outcomes = links.map((link) => outcomeOf(bob.pals.redeem(link, wait)));
  expect(await outcomes[16]).toMatchObject({ code: 'HEARSAY_OVERLOADED' });
  await bob.pals.uninvite(links[0]);
  expect(await outcomes[0]).toMatchObject({ code: 'HEARSAY_CLOSED', field: 'link' });
  await bob.close();
  expect((await net.node('bob', {}, bob.remains)).pals.waiting()).toEqual(links.slice(1, 16));
});

test.each([
  ['part', true],
  ['uninvite', true],
  ['part', false],
])('`%s` during the dial keeps the request from leaving (wait: %s)', async (how, waits) => {
  const net = new TestNetwork();
  const [ann, bob] = [await net.node('ann'), await net.node('bob')];
  const [link, other] = [await ann.pals.invite(), await ann.pals.invite()];
  const outcome = outcomeOf(bob.pals.redeem(link, { wait: waits }));
  await (how === 'part' ? bob.pals.part(ann.id) : bob.pals.uninvite(link));
  // This request follows the first on the same connection.
  await bob.pals.redeem(other);
  expect([await outcome, ann.pals.placesLeft(link)]).toMatchObject([{ code: 'HEARSAY_CLOSED' }, 1]);
});

test('a node tells of a request that its inviter has accepted after `uninvite`', async () => {
  const net = new TestNetwork();
  const [ann, bob] = [await net.node('ann'), await net.node('bob')];
  const link = await ann.pals.invite();
  const told = next(bob.events$, ({ type }) => type === 'invite-not-cancelled');
  const ended = next(ann.pals.changes$, ({ type }) => type === 'meet').then(() => bob.pals.uninvite(link));
  await expect(bob.pals.redeem(link, wait)).rejects.toMatchObject({ code: 'HEARSAY_CLOSED' });
  await ended;
  expect([await told, bob.pals.mutuals()]).toMatchObject([{ peer: ann.id }, [ann.id]]);
});

test('a join that 0.12 has saved with unknown options goes on without them', async () => {
  const net = new TestNetwork();
  const [ann, bob] = [await net.node('ann'), await net.node('bob')];
  const link = await (await ann.group('trip')).invite();
  const options = { as: 'holiday', retention: { messages: 5, days: 3 }, files: { qouta: 1 } } as object;
  await (implementationOf(bob) as { part: ExtensionsPart }).part.accept(link, { options, wasHere: false });
  expect((await bob.group('holiday', { create: false })).name).toBe('holiday');
});
