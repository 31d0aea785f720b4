/** A call names its device's previous call, so that one signature check proves a run. */
import { afterEach, expect, jest, test } from '@jest/globals';
import { signedBytes } from '../../../../src/base/agent-ed25519-signatures.ts';
import { primitives } from '../../../../src/base/crypto/index.ts';
import { readHex } from '../../../../src/base/ids.ts';
import { defineMarks, signedBody } from '../../../../src/marks/define-marks.ts';
import { LinkedCalls } from '../../../../src/marks/linked-calls.ts';
import { decodePayload } from '../../../../src/marks/payload-cbor-codec.ts';
import { rumorId } from '../../../../src/marks/rumor-format.ts';
import { CallLog } from '../../../../src/extensions/replicas/object/call-log.ts';
import { Timed } from '../../groups/support/timed.ts';
import { friends, numbered, type Setup } from './friend.ts';

afterEach(() => void jest.restoreAllMocks());

async function author(setup: Setup = {}) {
  const [ann, bob] = await friends(new Timed(), setup, {});
  const { mock } = jest.spyOn(CallLog.prototype, 'append');
  const calls = () => mock.calls.map(([call]) => call);
  /** For each call, the index of the one that it names. */
  const links = () =>
    calls().map(({ payload, by }) => {
      const { value } = decodePayload(by === undefined ? payload : signedBody(payload)) as { value: object };
      const { previous } = value as { previous?: Uint8Array };
      return previous && calls().findIndex(({ id }) => id.startsWith(readHex(previous, 0, 16)));
    });
  return { ann, bob, calls, links };
}

test('a run goes on over a restart, a call that failed, and local calls', async () => {
  const { ann, links } = await author();
  await ann.add('0', '1');
  await ann.start();
  await ann.add('2');
  await ann.do(ann.app.call.tick('3').catch(() => undefined));
  await ann.do(ann.app.configure({ hops: 0 }));
  await ann.add('4');
  await ann.do(ann.app.configure({ hops: 1 }));
  await (await ann.start()).add('5');
  expect(links()).toEqual([undefined, 0, 1, 2, undefined, 2]);
});

test('a call names none with other hops', async () => {
  const { ann, links } = await author();
  await ann.add('0');
  await ann.do(ann.app.configure({ hops: 2 }));
  await ann.add('1', '2');
  expect(links()).toEqual([undefined, undefined, 1]);
});

test('a call names none with another pinned audience', async () => {
  const { ann, bob, links } = await author({ pinAudience: true });
  await ann.add('0');
  await ann.do(ann.pals.meet(bob.id));
  await ann.do(ann.app.configure({ tell: 'targets' }));
  await ann.add('1', '2');
  expect(links()).toEqual([undefined, undefined, 1]);
});

test('calls under `pass` have no links', async () => {
  const { ann, links } = await author({ pass: true, hops: 2 });
  await ann.add('0', '1');
  expect(links()).toEqual([undefined, undefined]);
});

test('a call that fits only without a link has none', async () => {
  const { ann, calls, links } = await author();
  await ann.add('x'.repeat(1_000));
  await ann.add('y'.repeat(65_536 - 10 - calls()[0]!.payload.length + 1_000));
  expect(links()).toEqual([undefined, undefined]);
});

test('a frame of live calls takes one check', async () => {
  const [ann, bob] = await friends(new Timed(), {}, {});
  await ann.befriend(bob);
  const checks = jest.spyOn(primitives(), 'ed25519Verify').mock;
  await ann.add(...numbered('a', 50));
  expect([bob.items.length, checks.calls.length]).toEqual([50, 1]);
});

test('a call does not prove one that claims another author', async () => {
  const { ann, bob, calls } = await author();
  await ann.add('0');
  const [{ method: mark, payload }] = calls() as [ReturnType<typeof calls>[number]];
  const marks = defineMarks({ add: { schema: (data: unknown) => data, signed: true } });
  const forged = { mark, payload: payload.with(50, payload[50]! ^ 1) };
  const previous = Uint8Array.from(Buffer.from(rumorId('list', mark, forged.payload).slice(0, 32), 'hex'));
  const isProvenBy = ({ device: { identity } }: typeof ann): boolean => {
    const signer = { our: identity.id, sign: (bytes: Uint8Array) => identity.sign(signedBytes('list', bytes)) };
    const next = { mark, payload: marks.encode('add', { count: 9, nonce: 9, previous }, 1_000, signer) };
    const { verdict } = new LinkedCalls('list', [forged, next]).reading(() =>
      marks.decode(mark, forged.payload, 'list'),
    );
    return verdict === 'valid';
  };
  expect([isProvenBy(ann), isProvenBy(bob)]).toEqual([true, false]);
  expect(marks.decode(mark, forged.payload, 'list').verdict).toBe('invalid');
});
