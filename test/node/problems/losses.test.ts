/** The console and `app.explain()` on lost messages, a wrong clock, and the latest message. */
import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import { delayWhen, NEVER } from 'rxjs';
import * as z from 'zod';
import { withGossip } from '../../../src/index.ts';
import { MAX_PROBLEMS, Problems } from '../../../src/node/problems/problems.ts';
import { createIdentity } from '../../../src/transport/identity.ts';
import { DAY_MS } from '../../extensions/outbox/visitors.ts';
import { printed, PRIVATE, Programs } from './programs.ts';

test('calls beyond the queue are printed once, and `explain` has their total', async () => {
  const town = new Programs();
  const { app, chat } = await town.run(await town.start('Ann', { limits: { maxQueuedEvents: 10 } }));
  let lost = 0;
  app.events$.subscribe(({ name, count = 0 }) => (lost += name === 'lagged' ? count : 0));
  for (let burst = 0; burst < 2; burst += 1) {
    for (let at = 0; at < 50; at += 1) chat.say(PRIVATE);
    await town.pass(1_000);
  }
  expect(printed).toEqual([expect.stringMatching(/^hearsay, app chat: \d+ messages lost \(`lagged`: queue full\)/)]);
  expect(await app.explain()).toContain(`\n${lost} messages lost (\`lagged\`: queue full). Calls came faster`);
});

test('each refused event is printed with its name, and a large one with the limit', async () => {
  const town = new Programs();
  const bus = new EventEmitter();
  const node = await town.start('Ann');
  await town.until(node.run('repo', withGossip(bus, { events: { snapshot: z.any(), patch: z.any() } })));
  for (const name of ['snapshot', 'patch']) bus.emit(name, new Uint8Array(200_000));
  bus.emit('patch', { apply: () => undefined });
  await town.pass(1_000);
  expect(printed).toEqual([
    expect.stringContaining('bytes in `snapshot` (limits.maxPayloadBytes)'),
    expect.stringContaining('bytes in `patch` (limits.maxPayloadBytes)'),
    expect.stringContaining('`data.apply` to be plain data in `patch`'),
  ]);
});

test.each(['missed', 'dropped', 'outbox-trimmed', 'evicted', 'actions-dropped'])(
  '`%s` is printed in the turn of its event, however many other losses came first',
  (name) => {
    const problems = new Problems(createIdentity().id, true);
    for (let at = 0; at < 2 * MAX_PROBLEMS; at += 1) problems.note('chat', { name: 'lagged', reason: `${at}` });
    problems.note('chat', { name, count: 3, value: [PRIVATE], reason: PRIVATE, error: new Error(PRIVATE) });
    expect(printed.slice(MAX_PROBLEMS)).toEqual([expect.stringContaining(`3 messages lost (\`${name}\`).`)]);
  },
);

test('a close prints what `incoming` held, since no sender repeats it', async () => {
  const town = new Programs();
  const { ann, bob } = await town.friends();
  const events = { line: String };
  const [sender, receiver] = [
    await town.until(ann.run('chat', withGossip(new EventEmitter(), { events }))),
    await town.until(bob.run('chat', withGossip(new EventEmitter(), { events, incoming: delayWhen(() => NEVER) }))),
  ];
  await sender.publish('line', PRIVATE);
  await town.pass(2_000);
  await town.until(receiver.close());
  expect(printed).toEqual([expect.stringContaining('1 message may be lost (`operator-dropped`: `incoming` ended')]);
});

test('`explain` names a wrong clock until a link succeeds', async () => {
  const town = new Programs();
  let errorMs = 3 * DAY_MS;
  const clock = { now: () => town.clock.now() - errorMs, after: town.clock.after.bind(town.clock) };
  const { app, say } = await town.run(await town.start('Ann', { ...(await town.withOutbox()), clock }));
  expect(await say()).toContain('clocks differ');
  errorMs = 0;
  await town.pass(120_000);
  expect(await app.explain()).not.toContain('clock');
  expect(printed).toEqual([]);
});

test('`explain` names the mark, and passes no earlier message off as the latest', async () => {
  const town = new Programs();
  const { ann } = await town.friends();
  const audience = ({ id }: { id: string }) => (id === 'private' ? { to: [{ label: 'family' }] } : {});
  const schema = { schema: z.object({ id: z.string() }), key: 'id', ttlMs: DAY_MS, audience };
  const { app, say } = await town.run(ann, { event: 'post', schema });
  expect(await say({ id: 'public' })).toContain(', as "post", ');
  expect(await say({ id: 'private' })).toContain(', as "post", ');
  await app.withdraw('post', 'private');
  expect(await app.explain()).toMatch(/^The latest message withdraws an item "post"/);
  await town.until(ann.close());
  const again = await town.run(await town.start('Ann', {}, ann.remains), { event: 'post', schema });
  expect(await again.app.explain()).toMatch(/, as "post", .*It may not be the latest/s);
});
