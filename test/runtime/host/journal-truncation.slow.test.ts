/** Random histories under a small journal, and the bounds that take many rumors to reach. */
import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/random.ts';
import { MAX_RUMORS } from '../../../src/runtime/host/rumors/stored-log.ts';
import { Town } from '../../extensions/outbox/visitors.ts';
import { next } from '../../support/nodes.ts';
import { countOf, LARGE, linesOf, SmallTown } from './small-journal.ts';

const [FIRST = 1, LAST = FIRST] = (process.env['JOURNAL_SEEDS'] ?? '1-10').split('-').map(Number);
const SEEDS = Array.from({ length: LAST - FIRST + 1 }, (_, at) => FIRST + at);

test.each(SEEDS)('each line arrives once and in order, or its reader is told (JOURNAL_SEEDS=%i)', async (seed) => {
  const random = seededRandom(seed);
  const hasOutbox = seed % 2 === 0;
  const town = new SmallTown();
  const [ann, bob] = await town.friends(['ann', 'bob'], hasOutbox);
  const lines: string[] = [];
  const state = { isRelayUp: hasOutbox, isBobOnline: false };
  const say = async (count: number, bytes: number) => lines.push(...(await town.publish(ann, count, bytes)));
  const restart = async (): Promise<void> => {
    await (random.below(2) === 0 ? town.leave(ann) : town.crash(ann));
    await town.come(ann);
  };
  const steps = [
    () => say(1 + random.below(80), 0),
    () => say(1 + random.below(10), 200),
    () => say(1 + random.below(40), LARGE),
    () => town.fill(ann, (1 + random.below(16)) / 8),
    restart,
    async () => {
      await town.until(ann.app.close());
      await town.fill(ann, (1 + random.below(16)) / 8);
      await restart();
    },
    async () => {
      state.isBobOnline = !state.isBobOnline && random.below(2) === 0;
      await (state.isBobOnline ? town.come(bob) : town.leave(bob));
    },
    async () => {
      if (hasOutbox) await (state.isRelayUp ? town.main.stop() : town.startRelay());
      state.isRelayUp = hasOutbox && !state.isRelayUp;
    },
  ];
  await town.come(ann);
  for (let step = 0; step < 14; step += 1) await steps[random.below(steps.length)]!();
  for (const one of [ann, bob]) await town.leave(one);
  if (hasOutbox) await town.startRelay();
  await town.meet(ann, bob);

  const got = linesOf(bob);
  const missed = countOf(bob, 'missed');
  expect(new Set(got).size).toBe(got.length);
  expect(got.length + missed).toBeGreaterThanOrEqual(lines.length);
  // Only an outbox can still bring a line that was reported as missed.
  if (missed === 0 || !hasOutbox) expect(got).toEqual(lines.filter((line) => got.includes(line)));
});

test('a publisher is refused once the log is full of lines that wait for the relay', async () => {
  const town = await new Town().startRelay();
  const [ann] = await town.line(['ann', 'bob']);
  await town.main.stop();
  await town.come(ann);
  for (let at = 0; at < MAX_RUMORS; at += 512)
    await town.until(Promise.all(Array.from({ length: 512 }, (_, more) => ann.app.publish('line', `${at + more}`))));
  await expect(town.until(ann.app.publish('line', 'more'))).rejects.toMatchObject({ code: 'HEARSAY_OVERLOADED' });
  await town.startRelay();
  await town.until(next(ann.app.status$, ({ unconfirmed }) => unconfirmed === 0));
  await town.until(ann.app.publish('line', 'more'));
});

test('a forwarder reads an outbox no faster than its own takes the lines', async () => {
  const town = new SmallTown();
  const [ann, bob, cat] = await town.friends(['ann', 'bob', 'cat'], true);
  for (const one of [ann, cat]) one.options = { outbox: true };
  bob.options = { outbox: true, limits: { maxPayloadWindowBytes: 2 ** 21 } };
  await town.come(ann);
  // More than the log keeps in RAM.
  const lines = await town.publish(ann, 200, 60_000);
  await town.until(next(ann.app.status$, ({ unconfirmed }) => unconfirmed === 0));
  await town.leave(ann);
  for (const one of [bob, cat]) await town.visit(one, () => town.pass(300_000));
  expect([linesOf(cat), countOf(cat, 'missed')]).toEqual([lines, 0]);
});
