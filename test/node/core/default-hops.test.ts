/** The default of `hops`, which follows `tell`. */
import { expect, test } from '@jest/globals';
import { firstValueFrom } from 'rxjs';
import { configure, withGossip } from '../../../src/gossip.ts';
import { choicesIn } from '../../../src/marks/saved-gossip-config.ts';
import { circleOf, type Person, type Program } from './circle.ts';

const UNSTATED = { hops: undefined, hear: 'targets' };
const ANYBODY = { ...UNSTATED, tell: 'anybody' };
const hopsOf = async ({ app }: Person) => (await firstValueFrom(app.config$)).hops;

test.each<[string, Program, number]>([
  ['among friends', UNSTATED, 1],
  ["under 'anybody'", ANYBODY, 15],
  ["under 'anybody' with `maxHops`", { ...ANYBODY, maxHops: 4 }, 4],
  ["under 'anybody' with a stated 1", { ...ANYBODY, hops: 1 }, 1],
])('the hop limit %s', async (_, program, hops) => {
  const { ann } = await circleOf('ann', { ann: program });
  expect([await hopsOf(ann), ann.named('config-differs')]).toEqual([hops, []]);
});

test.each([false, true])("the 15 ends with 'anybody', and returns with it (pinConfig: %s)", async (pinConfig) => {
  const { circle, ann, cat } = await circleOf('ann-bob bob-cat', { ann: { ...ANYBODY, pinConfig } });
  await ann.say('far');
  await circle.until(ann.app.configure({ tell: 'mutuals' }));
  await ann.say('near');
  await ann.close();
  await ann.start();
  await ann.say('still near');
  await circle.until(ann.app.configure({ tell: 'anybody' }));
  await ann.say('far again');
  await circle.pass(30_000);
  expect(cat.heard).toEqual(['far', 'far again']);
});

test("a user's own `hops` counts under 'anybody'", async () => {
  const { circle, ann } = await circleOf('ann', { ann: UNSTATED });
  await circle.until(ann.app.configure({ hops: 1 }));
  await circle.until(ann.app.configure({ tell: 'anybody' }));
  expect(await hopsOf(ann)).toBe(1);
});

test('`pinConfig` keeps the default against later code', async () => {
  const { ann } = await circleOf('ann', { ann: { ...UNSTATED, pinConfig: true } });
  await ann.close();
  await ann.start({ hops: 5 });
  expect(await hopsOf(ann)).toBe(1);
});

test("a pinned default is no choice for the user's other devices", async () => {
  const { ann } = await circleOf('ann');
  const choices = choicesIn((key) => (key.endsWith('/config') ? { hops: null, tell: 'anybody' } : undefined), ann.id);
  expect(Object.keys(choices)).toEqual(['tell']);
});

test.each([true, 'stem'] as const)('pass %p cannot rest on the default', async (pass) => {
  const refusal = { code: 'HEARSAY_BAD_CONFIG', field: 'pass' };
  expect(() => withGossip({}, { events: { line: String }, tell: 'anybody', pass })).toThrow(/`pass`/);
  const agent = { onPoke: () => configure({ pass }) };
  const { circle, ann } = await circleOf('ann', { ann: { ...ANYBODY, form: 'agent', agent } });
  await expect(circle.until(ann.app.configure({ pass }))).rejects.toMatchObject(refusal);
  await expect(circle.until(ann.app.poke('hide'))).rejects.toThrow(/`pass`/);
});
