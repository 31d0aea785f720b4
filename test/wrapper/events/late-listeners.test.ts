import { EventEmitter } from 'node:events';
import { expect, test } from '@jest/globals';
import { withGossip } from '../../../src/index.ts';
import { named } from '../../extensions/outbox/visitors.ts';
import { SmallTown } from '../../runtime/host/small-journal.ts';

test.each([
  ['a crash', [{ count: 3 }]],
  ['a close', []],
  ['a listener and a crash', []],
])('after %s, the next start reports the events that were lost while they waited', async (how, reports) => {
  const town = new SmallTown();
  const [ann, bob] = await town.friends(['ann', 'bob'], false);
  const emitter = new EventEmitter();
  bob.run = async () => {
    const app = await bob.node.run('chat', withGossip(emitter, { events: { line: String } }));
    app.events$.subscribe((event) => bob.events.push(event));
  };
  for (const one of [ann, bob]) await town.come(one);
  for (const text of 'abc') await town.say(ann, text);
  if (how.includes('listener')) emitter.on('line', () => undefined);
  await town.pass(1_000);
  await (how === 'a close' ? town.leave(bob) : town.crash(bob));
  for (const _ of 'ab') await town.visit(bob);
  expect(named(bob, 'lagged')).toMatchObject(reports);
});
