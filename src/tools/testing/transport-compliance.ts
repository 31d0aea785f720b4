/** The compliance suite for the `Transport` interface of src/transport/transport.ts. */
import { deepStrictEqual, notStrictEqual, ok, strictEqual } from 'node:assert/strict';
import { isDialable, parseAddress } from '../../transport/address/address.ts';
import { MAX_MESSAGE_BYTES, type Connection } from '../../transport/transport.ts';
import {
  bothWays,
  bytesOf,
  fill,
  record,
  connectionCase,
  numbered,
  numberOf,
  complianceCase,
  type ComplianceCase,
  type ConnectionPair,
  type CaseTools,
} from './compliance-test-harness.ts';

/**
 * The requirements for a transport, as cases for any test runner. They are independent, so they may run in any order,
 * or at once.
 * @category Networks
 * @example for (const { name, run } of transportCompliance) test(name, () => run(makeMyTransport));
 */
export const transportCompliance: readonly ComplianceCase[] = [
  connectionCase('keeps the order of 1,000 messages both ways', async ({ near, far, until }) => {
    const [toNear, toFar] = [record(near), record(far)];
    for (let i = 0; i < 1000; i += 1) {
      near.send(numbered(i));
      far.send(numbered(i));
    }
    await until(
      () => toFar.messages.length >= 1000 && toNear.messages.length >= 1000,
      'both ends to get 1,000 messages',
    );
    const expected = Array.from({ length: 1000 }, (_, i) => i);
    deepStrictEqual(toFar.messages.map(numberOf), expected, 'The listening end got the messages in another order.');
    deepStrictEqual(toNear.messages.map(numberOf), expected, 'The dialling end got the messages in another order.');
  }),

  connectionCase('carries an empty message', async ({ near, far, until }) => {
    for (const [from, to] of bothWays(near, far)) {
      const { messages } = record(to);
      from.send(new Uint8Array(0));
      from.send(numbered(1));
      await until(() => messages.length >= 2, 'the empty message and the one after it to arrive');
      deepStrictEqual(
        messages.map((message) => message.length),
        [0, 4],
        'The lengths of the messages changed.',
      );
    }
  }),

  connectionCase('carries a message of 65,535 bytes intact', async ({ near, far, until }) => {
    for (const [from, to] of bothWays(near, far)) {
      const { messages } = record(to);
      const largest = Uint8Array.from({ length: MAX_MESSAGE_BYTES }, (_, i) => (i * 7) % 251);
      from.send(largest);
      await until(() => messages.length > 0, 'the largest message to arrive');
      ok(Buffer.from(largest).equals(bytesOf(messages[0])), 'The largest message arrived changed.');
    }
  }),

  connectionCase('delivers messages that came before listen, in order', async ({ near, far, until, turns }) => {
    for (const [from, to] of bothWays(near, far)) {
      for (let i = 0; i < 100; i += 1) from.send(numbered(i));
      await turns();
      const { messages, closes } = record(to);
      strictEqual(messages.length, 0, 'A message was delivered from within listen.');
      await until(() => messages.length >= 100, 'the 100 messages sent before listen to arrive');
      deepStrictEqual(
        messages.map(numberOf),
        Array.from({ length: 100 }, (_, i) => i),
        'They came in another order.',
      );
      deepStrictEqual(closes, [], 'The connection closed.');
    }
  }),

  connectionCase('reports a close to a listener that is set afterwards', async ({ near, far, until, turns }) => {
    near.send(numbered(1));
    near.close();
    await turns();
    const [toNear, toFar] = [record(near), record(far)];
    await until(() => toFar.closes.length > 0 && toNear.closes.length > 0, 'both ends to see the close');
    deepStrictEqual(toFar.messages.map(numberOf), [1], 'A message sent before the close did not arrive.');
  }),

  connectionCase('reports a terminate to a listener that is set afterwards', async ({ near, far, until, turns }) => {
    near.terminate();
    await turns();
    const [toNear, toFar] = [record(near), record(far)];
    deepStrictEqual([toNear.closes, toFar.closes], [[], []], 'onClose came from within listen.');
    await until(() => toFar.closes.length > 0 && toNear.closes.length > 0, 'both ends to see the terminate');
  }),

  ...(['near', 'far'] as const).flatMap((side) => [
    connectionCase(`close at the ${side} end: exactly one onClose at each end`, async (link) =>
      closesOnce(link, link[side], 'close'),
    ),
    connectionCase(`terminate at the ${side} end: exactly one onClose at each end`, async (link) =>
      closesOnce(link, link[side], 'terminate'),
    ),
  ]),

  connectionCase('close sends the buffered messages first', async ({ near, far, until, turns }) => {
    record(near);
    const sent = await fill(near, (i) => numbered(i, MAX_MESSAGE_BYTES), turns);
    near.close();
    const toFar = record(far);
    await until(() => toFar.closes.length > 0, 'the other end to see the close');
    deepStrictEqual(
      toFar.messages.map(numberOf),
      Array.from({ length: sent }, (_, i) => i),
      'Messages that were buffered at the close did not arrive.',
    );
  }),

  connectionCase('terminate drops the buffered messages', async ({ near, until, turns }) => {
    const toNear = record(near);
    await fill(near, (i) => numbered(i, MAX_MESSAGE_BYTES), turns);
    near.terminate();
    await until(() => toNear.closes.length > 0, 'the terminating end to see the close');
    strictEqual(near.bufferedBytes, 0, 'A terminated connection buffers nothing.');
  }),

  connectionCase('terminate stops the messages at once', async ({ near, far, until, turns }) => {
    const toNear = record(near, (recorder) => recorder.messages.length === 1 && near.terminate());
    record(far);
    for (let i = 0; i < 10; i += 1) far.send(numbered(i));
    await until(() => toNear.closes.length > 0, 'the terminating end to see the close');
    await turns();
    strictEqual(toNear.messages.length, 1, 'Messages came after terminate.');
  }),

  connectionCase('send, close and terminate after the close are harmless', async ({ near, far, until, turns }) => {
    const [toNear, toFar] = [record(near), record(far)];
    near.close();
    const buffered = near.bufferedBytes;
    near.send(numbered(1));
    strictEqual(near.bufferedBytes, buffered, 'A message sent after close was buffered.');
    await until(() => toNear.closes.length > 0 && toFar.closes.length > 0, 'both ends to see the close');
    for (const end of [near, far]) {
      end.send(numbered(2));
      end.close();
      end.terminate();
      strictEqual(end.bufferedBytes, 0, 'A closed connection buffers nothing.');
    }
    await turns();
    deepStrictEqual([toNear.messages, toFar.messages], [[], []], 'A message sent after the close arrived.');
    deepStrictEqual([toNear.closes.length, toFar.closes.length], [1, 1], 'onClose came again.');
  }),

  connectionCase(
    'bufferedBytes rises when the other end does not read, and falls to 0 when it does',
    async ({ near, far, until, turns }) => {
      for (const [from, to] of bothWays(near, far)) {
        strictEqual(from.bufferedBytes, 0, 'bufferedBytes is not 0 before anything was sent.');
        const sent = await fill(from, (i) => numbered(i, MAX_MESSAGE_BYTES), turns);
        await turns();
        ok(from.bufferedBytes > 0, 'bufferedBytes is 0 although nobody reads.');
        const { messages } = record(to);
        await until(() => messages.length >= sent, `${sent} messages to arrive`);
        await until(() => from.bufferedBytes === 0, 'bufferedBytes to fall to 0');
      }
    },
  ),

  complianceCase('two connections do not mix', async (tools) => {
    const listening = await tools.listen();
    const pairs = [await tools.connect(listening), await tools.connect(listening)];
    const heard = pairs.map(({ near, far }) => [record(near), record(far)]);
    pairs.forEach(({ near, far }, i) => {
      near.send(numbered(10 + i));
      far.send(numbered(20 + i));
    });
    await tools.until(() => heard.flat().every(({ messages }) => messages.length > 0), 'each end to get its message');
    const numbers = heard.map((ends) => ends.map(({ messages }) => messages.map(numberOf)));
    deepStrictEqual(
      numbers,
      [
        [[20], [10]],
        [[21], [11]],
      ],
      'A message went to the wrong connection.',
    );
    pairs[0]?.near.close();
    await tools.until(
      () => heard[0]?.every(({ closes }) => closes.length > 0) === true,
      'the first connection to close',
    );
    await tools.turns();
    deepStrictEqual(
      heard[1]?.map(({ closes }) => closes),
      [[], []],
      'Closing one connection closed the other.',
    );
  }),

  connectionCase('remoteHost is set at both ends', async ({ near, far }) => {
    notStrictEqual(near.remoteHost, '', 'The dialling end does not know the host of the other.');
    notStrictEqual(far.remoteHost, '', 'The listening end does not know the host of the other.');
  }),

  complianceCase('listening returns an address that can be dialled, a new one each time', async (tools) => {
    const [first, second] = [await tools.listen(), await tools.listen()];
    notStrictEqual(first.address, second.address, 'Two listeners have one address.');
    for (const listening of [first, second]) {
      ok(isDialable(parseAddress(listening.address)), `${listening.address} cannot be dialled.`);
      ok(
        tools.transport.schemes.includes(parseAddress(listening.address).scheme),
        `${listening.address} is not of the transport's schemes.`,
      );
      await tools.connect(listening);
    }
  }),

  complianceCase(
    'listening on a used address fails with HEARSAY_PORT_IN_USE, and leaves the first listener alone',
    async (tools) => {
      const listening = await tools.listen();
      await tools.rejects(
        tools.transport.listen(tools.again(listening), () => undefined),
        'HEARSAY_PORT_IN_USE',
        'listening twice on one address',
      );
      await tools.connect(listening);
    },
  ),

  complianceCase('a closed listener accepts nobody, keeps its connections, and frees its address', async (tools) => {
    const listening = await tools.listen();
    const { near, far } = await tools.connect(listening);
    const [toNear, toFar] = [record(near), record(far)];
    await listening.close();
    await tools.rejects(tools.dial(listening.address), 'HEARSAY_UNREACHABLE', 'dialling a closed listener');
    near.send(numbered(1));
    far.send(numbered(2));
    await tools.until(
      () => toNear.messages.length > 0 && toFar.messages.length > 0,
      'the connection to go on after its listener closed',
    );
    deepStrictEqual([toNear.closes, toFar.closes], [[], []], 'Closing the listener closed its connection.');
    await listening.close();
    await tools.connect(await tools.listen(tools.again(listening)));
  }),

  complianceCase('dialling an address without a listener fails with HEARSAY_UNREACHABLE', async (tools) => {
    const listening = await tools.listen();
    await listening.close();
    await tools.rejects(tools.dial(listening.address), 'HEARSAY_UNREACHABLE', 'dialling an address without a listener');
  }),

  complianceCase('an aborted dial fails with HEARSAY_UNREACHABLE, with the reason as its cause', async (tools) => {
    const listening = await tools.listen();
    const reason = new Error('no longer wanted');
    const early = tools.transport.dial(listening.address, AbortSignal.abort(reason));
    strictEqual((await tools.rejects(early, 'HEARSAY_UNREACHABLE', 'dialling with an aborted signal')).cause, reason);
    const controller = new AbortController();
    const late = tools.transport.dial(listening.address, controller.signal);
    controller.abort(reason);
    strictEqual((await tools.rejects(late, 'HEARSAY_UNREACHABLE', 'aborting a dial under way')).cause, reason);
  }),

  complianceCase('an abort after the dial has succeeded does nothing', async (tools) => {
    const listening = await tools.listen();
    const controller = new AbortController();
    const { near, far } = await tools.connect(listening, controller.signal);
    const [toNear, toFar] = [record(near), record(far)];
    controller.abort();
    near.send(numbered(1));
    await tools.until(() => toFar.messages.length > 0, 'the connection to go on');
    deepStrictEqual([toNear.closes, toFar.closes], [[], []], 'The abort closed the connection.');
  }),

  complianceCase('an address of another scheme fails with HEARSAY_BAD_ADDRESS', async (tools) => {
    await tools.rejects(tools.dial('no-such-scheme://host:1'), 'HEARSAY_BAD_ADDRESS', 'dialling a foreign scheme');
    const listening = tools.transport.listen('no-such-scheme://host:1', () => undefined);
    await tools.rejects(listening, 'HEARSAY_BAD_ADDRESS', 'listening on a foreign scheme');
  }),
];

async function closesOnce(
  { near, far, until, turns }: CaseTools & ConnectionPair,
  end: Connection,
  how: 'close' | 'terminate',
): Promise<void> {
  const [toNear, toFar] = [record(near), record(far)];
  near.send(numbered(1));
  far.send(numbered(2));
  end[how]();
  deepStrictEqual([toNear.closes, toFar.closes], [[], []], `onClose came from within ${how}.`);
  await until(() => toNear.closes.length > 0 && toFar.closes.length > 0, `both ends to see the ${how}`);
  end[how]();
  await turns();
  deepStrictEqual([toNear.closes.length, toFar.closes.length], [1, 1], 'onClose came more than once.');
  deepStrictEqual([toNear.late, toFar.late], [0, 0], 'Messages came after onClose.');
}
