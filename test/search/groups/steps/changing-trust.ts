/** Histories of friends who come and go, and bar and admit each other, so that copies of a tip take detours. */
import { seededRandom } from '../../../../src/base/random.ts';
import type { Step } from '../history.ts';
import type { World } from '../world.ts';
import { FAULTS } from './faults.ts';
import { FRIENDS } from './friends.ts';
import { Picker } from './step.ts';

const PEOPLE = ['Ann', 'Bob', 'Cat', 'Dan'] as const;
const DRAWN = { ...FRIENDS, ...FAULTS };
const WEIGHTED = Object.entries({
  ...{ publish: 8, stop: 5, start: 8, kill: 1, crashAtWrite: 1, restartApp: 2 },
  ...{ partition: 3, heal: 2, configure: 1, meet: 1, part: 1, befriend: 1 },
}).flatMap(([name, weight]) => Array<keyof typeof DRAWN>(weight).fill(name as keyof typeof DRAWN));

/** A device publishes while it bars somebody, perhaps across a restart, and then admits them again. */
function* interlude(picker: Picker): Iterable<Step> {
  const by = picker.user()?.label;
  const whom = picker.pick(PEOPLE.filter((one) => one !== by));
  if (by === undefined || whom === undefined) return;
  const isBlock = picker.oneIn(2);
  const restart = (): Step[] => (picker.oneIn(3) ? [['restartApp', { by }]] : []);
  yield isBlock ? ['block', { by, whom, on: true }] : ['configure', { by, change: { tell: { label: 'family' } } }];
  yield ['publish', { by, n: picker.number() }, picker.pick([0, 300])];
  yield* restart();
  const tell = picker.pick(['mutuals', 'mutuals', 'anybody'] as const);
  yield isBlock ? ['block', { by, whom, on: false }] : ['configure', { by, change: { tell } }];
  yield* restart();
}

export function* drawChangingTrust(world: World): Iterable<Step> {
  const picker = new Picker(world, seededRandom(`changing trust ${world.seed}`));
  yield ['runTips', { as: 'agent' }];
  for (const device of PEOPLE) yield ['add', { device }];
  for (const [at, by] of PEOPLE.entries())
    for (const whom of PEOPLE.slice(at + 1)) if (!picker.oneIn(6)) yield ['befriend', { by, whom }];
  for (const by of PEOPLE) if (!picker.oneIn(4)) yield ['configure', { by, change: { hops: 3 } }];
  for (let left = 60; left > 0; left -= 1) {
    const name = picker.pick(WEIGHTED)!;
    const args = DRAWN[name].draw(picker);
    if (args !== undefined) yield [name, args, picker.pick([0, 300, 3_000])] as Step;
    if (picker.oneIn(6)) yield* interlude(picker);
  }
  yield ['settle', { n: 100_000 }];
}
