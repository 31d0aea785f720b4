import { expect, test } from '@jest/globals';
import { spawnFixture } from '../support/child.ts';

test("an own call runs in its caller's async context, and a friend's message in that of `node.run`", async () => {
  expect(await spawnFixture('wrapper/fixtures/request-context', []).next()).toEqual({
    outgoing: ['caller'],
    method: ['caller'],
    accept: ['the start'],
    incoming: ['the start'],
    handler: ['the start'],
    received$: ['the start'],
  });
});

test("`enterWith` for one message reaches no other, and a call's async resource ends", async () => {
  expect(await spawnFixture('wrapper/fixtures/entered-context', []).next()).toEqual({
    accept: ['the start'],
    listener: ['the start'],
    received$: ['the start'],
    batched: ['the start'],
    incoming: ['the start'],
    entered: ['the start'],
    // What `incoming` has entered for this very message.
    unbatched: ['an earlier sender'],
    held: ['the start'],
    keepsResources: false,
  });
});
