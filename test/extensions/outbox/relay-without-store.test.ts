import { expect, test } from '@jest/globals';
import { defineMarks, withGossip } from '../../../src/index.ts';
import { People } from '../../node/status/lists.ts';
import { befriend, next } from '../../support/nodes.ts';

test('with a relay that stores nothing, a node says so once, and gossips over links', async () => {
  const people = new People();
  const relay = await people.node('relay', undefined, { relay: 'anybody', storeForFriends: false });
  const refusals: string[] = [];
  const options = { keepers: relay.addresses, outbox: true };
  const ann = await people.node('ann', undefined, options);
  ann.events$.subscribe((event) => event.type === 'keeper-refused' && refusals.push(event.reason));
  const bob = await people.node('bob', undefined, options);
  const chat = withGossip({}, { marks: defineMarks({ line: String }) });
  const [atAnn, atBob] = await people.until(Promise.all([ann.run('chat', chat), bob.run('chat', chat)]));
  await people.until(befriend(ann, bob));
  const [{ data }] = await people.until(Promise.all([next(atBob.received$), atAnn.publish('line', 'hello')]));
  await people.pass(60_000);
  expect([data, refusals, ann.metrics().outbox?.keepers[0]?.state]).toEqual(['hello', ['no-outboxes'], 'outdated']);
});
