/** Whatever a member sends goes through a node to the command and the page, without an error and with bounded work. */
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { createNode, type Group } from '../../../src/index.ts';
import { jsonOf } from '../../../src/base/util/payload-text.ts';
import { GroupObserver } from '../../../src/tools/web/group-observer.ts';
import { ViewModel } from '../../../src/tools/web/view-model.ts';
import { next } from '../../support/nodes.ts';
import { run } from './command.ts';
import { newDir } from './processes.ts';

const SEED = Number(process.env['SEED'] ?? 1);
/** The chat begins with so many messages. */
const LATEST = 20;

const words = fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('\u001b[2J', '\u202e', `a${' '.repeat(3_000)}b`));
const attachment = fc.record({
  file: fc.constant(`${'0'.repeat(64)}-99999999`),
  name: words,
  type: words,
  key: fc.constant('k'.repeat(43)),
});
const leaf = fc.oneof(
  words,
  attachment,
  fc.bigInt(2n ** 60n, 2n ** 63n),
  fc.uint8Array(),
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.constant(null),
);
const key = fc.constantFrom('text', 'files', 'toJSON', 'length', 'constructor');
const { payload } = fc.letrec((tie) => ({
  payload: fc.oneof(
    { maxDepth: 3 },
    leaf,
    fc.array(tie('payload'), { maxLength: 3 }),
    fc.dictionary(key, tie('payload')),
  ),
}));

function show(group: Group): ViewModel {
  const picture = new ViewModel({ me: { id: 'ann', name: 'Ann', devices: [] }, app: 'gossip', canPractise: false });
  new GroupObserver(group, picture).follow({ next: () => undefined, complete: () => undefined }).unsubscribe();
  return picture;
}

test(`the chat and the page show generated payloads, names and attachments (seed ${SEED})`, async () => {
  const dir = newDir();
  await using ann = await createNode({ dir, listen: 'ws://127.0.0.1:0', name: 'Ann' });
  await using bob = await createNode({ dir: newDir(), listen: false, name: 'Bob' });
  const atAnn = await ann.group('trip');
  const atBob = await bob.accept(await atAnn.invite());
  // Together more than the control socket buffers.
  const large = Array<unknown>(LATEST).fill({ sound: new Uint8Array(400_000), order: 2n ** 62n });
  for (const round of [
    ...(await fc.sample(fc.array(payload, { minLength: LATEST, maxLength: LATEST }), { seed: SEED, numRuns: 4 })),
    large,
  ]) {
    const count = atAnn.history.length + LATEST;
    for (const data of round) await atBob.send(data);
    await next(atAnn.history$, ({ length }) => length === count);
    for (const flags of [[], ['--json']]) {
      const { code, output } = await run(['chat', 'trip', '-d', dir, ...flags]);
      expect([code, output.length, /\p{Cc}|\u202e/u.test(output.join(''))]).toEqual([0, LATEST, false]);
    }
    const shown = [...show(atAnn).messages.values()];
    expect([shown.length, shown.filter(({ text }) => text.length > 2_050)]).toEqual([count, []]);
  }
});

test('JSON has a bigint as digits and bytes as base64, also those of a Buffer', () => {
  expect(jsonOf([2n ** 62n, Uint8Array.of(1), Buffer.of(1)])).toBe(
    '["4611686018427387904",{"base64":"AQ=="},{"base64":"AQ=="}]',
  );
});
