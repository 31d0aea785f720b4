/** In a browser, an agent's frames wait while WebCrypto verifies their signatures. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { primitives } from '../../../../src/base/crypto/index.ts';
import { defineMarks, withGossip } from '../../../../src/index.ts';
import { RUMORS_PATH } from '../../../../src/marks/reserved-paths.ts';
import { MessageRouter } from '../../../../src/network/peers/wire/message-router.ts';
import { ACK } from '../../../../src/runtime/exchange/rumor-frame-format.ts';
import { Timed } from '../../../extensions/groups/support/timed.ts';
import { friends, numbered } from '../../../extensions/replicas/object/friend.ts';

afterEach(() => {
  delete primitives().ed25519Preverify;
  jest.restoreAllMocks();
});

/** @returns a function that finishes the pending checks, the newest first */
function holdChecks(): () => void {
  const pending: (() => void)[] = [];
  primitives().ed25519Preverify = () => new Promise((resolve) => pending.unshift(resolve));
  return () => pending.splice(0).forEach((resolve) => resolve());
}

async function chat() {
  const world = new Timed();
  const marks = defineMarks({ plain: String, signed: { schema: String, signed: true } });
  const [ann, bob] = [await world.device('Ann'), await world.device('Bob')];
  const atAnn = await world.until(ann.node.run('chat', withGossip({}, { marks })));
  const atBob = await world.until(bob.node.run('chat', withGossip({}, { marks })));
  const heard: unknown[] = [];
  atBob.received$.subscribe(({ data }) => heard.push(data));
  await ann.befriend(bob);
  await world.settle(5_000);
  const say = async (mark: 'plain' | 'signed', text: string): Promise<void> => {
    await world.until(atAnn.publish(mark, text));
    await world.settle(100);
  };
  return { world, ann, bob, atAnn, heard, say };
}

test('in a catch-up, the end of each run of linked calls is verified ahead, over the bytes that decide', async () => {
  const [ann, bob] = await friends(new Timed(), {}, {});
  await ann.add(...numbered('a', 400));
  const ahead: boolean[] = [];
  primitives().ed25519Preverify = (...signed) => {
    ahead.push(primitives().ed25519Verify(...signed));
    return Promise.resolve();
  };
  await bob.befriend(ann);
  expect(bob.items).toEqual(ann.items);
  expect(ahead).toEqual([true, true, true]);
});

test('only a signed message waits, and no later one overtakes it', async () => {
  const { world, heard, say } = await chat();
  const finish = holdChecks();
  for (const [at, mark] of (['plain', 'signed', 'signed', 'plain'] as const).entries()) await say(mark, `${at}`);
  expect(heard).toEqual(['0']);
  finish();
  await world.settle(100);
  expect(heard).toEqual(['0', '1', '2', '3']);
});

test('a signature that fails after the wait is refused', async () => {
  const { world, heard, say } = await chat();
  const finish = holdChecks();
  await say('signed', 'forged');
  jest.spyOn(primitives(), 'ed25519Verify').mockReturnValueOnce(false);
  finish();
  await world.settle(100);
  await say('plain', 'next');
  expect(heard.filter((data) => typeof data === 'string')).toEqual(['next']);
});

test('a message that waits when its sender closes the app still arrives', async () => {
  const { world, atAnn, heard, say } = await chat();
  holdChecks();
  await say('signed', 'last');
  await world.until(atAnn.close());
  await world.settle(100);
  expect(heard).toEqual(['last']);
});

test('calls that wait while the link breaks come again', async () => {
  const [ann, bob] = await friends(new Timed(), {}, {});
  await ann.befriend(bob);
  const finish = holdChecks();
  await ann.add('milk');
  await ann.device.stop();
  delete primitives().ed25519Preverify;
  await ann.start();
  finish();
  await ann.add('eggs');
  expect(bob.items).toEqual(['milk', 'eggs']);
  expect(ann.app.status.unconfirmed).toBe(0);
});

test('a frame that breaks the protocol after its wait ends the link', async () => {
  const watch = jest.spyOn(MessageRouter.prototype, 'watch');
  const disconnect = jest.spyOn(MessageRouter.prototype, 'disconnect');
  const { world, ann, say } = await chat();
  const finish = holdChecks();
  await say('signed', 'first');
  const [, , , watcher] = watch.mock.calls.findLast(([peer, , path]) => peer === ann.id && path === RUMORS_PATH)!;
  watcher.rumors(Uint8Array.of(ACK, 0, 0, 0, 1, 0, 0, 0));
  expect(disconnect).not.toHaveBeenCalled();
  finish();
  await world.settle(100);
  expect(disconnect.mock.calls).toEqual([[ann.id, 'rumors: an answer among news']]);
});
