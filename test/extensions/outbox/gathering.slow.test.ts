/** An open app gathers its forwards. Hub and Ann are online, and Bob and Cat are away. */
import { afterEach, expect, test } from '@jest/globals';
import { filter, firstValueFrom } from 'rxjs';
import { defineMarks } from '../../../src/index.ts';
import { GATHER_MS, Gathering, MAX_GATHERED, VISIT_MS } from '../../../src/extensions/outbox/writing/gathering.ts';
import { schemas } from '../items/lenders.ts';
import { circle, envelopesOf } from './circle.ts';

afterEach(() => void Reflect.deleteProperty(globalThis, 'document'));

async function open() {
  const all = await circle({ marks: defineMarks({ ...schemas, claim: { ...schemas.claim, notify: true } }) });
  const { town, hub, ann } = all;
  const document = Object.assign(new EventTarget(), { hidden: false });
  await town.start(ann);
  Object.assign(globalThis, { document });
  await town.start(hub);
  await town.pass(VISIT_MS + 1_000);
  let count = 0;
  /** @returns a function that tells why Bob lacks the post */
  const post = async () => {
    const text = `post ${count++}`;
    const received = firstValueFrom(hub.app.received$.pipe(filter(({ data }) => data === text)));
    await ann.app.publish('answer', text);
    const { id } = await town.until(received);
    await town.settle();
    return async () => (await hub.app.explain(id))?.peers.find(({ peer }) => peer === all.bob.node.id)?.reason;
  };
  await post();
  return { ...all, document, post };
}

test('posts and edits share two envelopes within 15 minutes, whoever was linked, and the status is at rest', async () => {
  const { town, hub, ann, bob, cat, post } = await open();
  const endMs = town.clock.now() + GATHER_MS;
  const before = envelopesOf(hub);
  const reason = await post();
  await ann.post('Ann', 'new');
  await post();
  await town.visit(cat, () => cat.post('Cat', 'newer').then(() => town.settle()));
  expect([envelopesOf(hub) - before, await reason(), ann.shown]).toEqual([0, 'gathering', ['Bob', 'new', 'newer']]);
  expect(hub.app.status).toEqual({ connection: 'online', online: [expect.anything()], unconfirmed: 0 });
  await town.pass(endMs - town.clock.now());
  expect([envelopesOf(hub) - before, await reason()]).toEqual([2, 'at-keeper']);
  await town.stop(hub, ann);
  await town.visit(bob, () => expect(bob.shown).toEqual(['Bob', 'new', 'newer']));
});

test('all that is urgent leaves at once, and takes the forwards along', async () => {
  const { town, hub, ann, document, post } = await open();
  const many = (length: number, size: number) =>
    Promise.all(Array.from({ length }, (_, at) => ann.app.publish('answer', `${at}`.padEnd(size))));
  const causes = {
    own: () => hub.post('Hub'),
    reply: () => ann.app.reply(ann.item('Bob').address, 'answer', 'May I?'),
    withdrawal: () => ann.app.withdraw('offer', 'Ann'),
    notify: () => ann.app.publish('claim', 'Now!'),
    count: () => many(MAX_GATHERED, 1),
    bytes: () => many(5, 60_000),
    hidden: () => Object.assign(document, { hidden: true }).dispatchEvent(new Event('visibilitychange')),
  };
  for (const [name, cause] of Object.entries(causes)) {
    const reason = await post();
    const before = await reason();
    await town.until(Promise.resolve<unknown>(cause()));
    await town.settle();
    expect([name, before, await reason()]).toEqual([name, 'gathering', 'at-keeper']);
  }
});

test('a node that closes writes what it has gathered', async () => {
  const { town, hub, ann, bob } = await open();
  await ann.post('Ann', 'new');
  await town.settle();
  await town.stop(hub, ann);
  await town.visit(bob, () => expect(bob.shown).toEqual(['Bob', 'Cat', 'new']));
});

test('nothing waits soon after a start or in a page that was just hidden, or once the clock has gone back', () => {
  const gathering = new Gathering(0);
  const waitsAfter = (nowMs: number): boolean => {
    gathering.wrote(nowMs);
    return gathering.isOn(nowMs + 10_000);
  };
  expect([VISIT_MS - 1, VISIT_MS].map(waitsAfter)).toEqual([false, true]);
  expect(gathering.isOn(0)).toBe(false);
  gathering.setHidden(true, VISIT_MS);
  expect([2 * VISIT_MS - 1, 2 * VISIT_MS].map(waitsAfter)).toEqual([false, true]);
});
