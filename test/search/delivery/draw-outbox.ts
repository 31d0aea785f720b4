/**
 * The generator of `--outbox`: a history among friends with outboxes, and some scenes at that seam. Most run the core's
 * apps, whose model knows one device for each person and no mailbox. The others have second devices or `pass`.
 */
import { seededRandom } from '../../../src/base/random.ts';
import { drawCoreSteps } from './draw-core.ts';
import { draw } from './draw.ts';
import type { History, Step } from './history.ts';
import { OUTBOX_SCENES, OUTBOX_SETTINGS, WHOLE_SCENES } from './tables/outbox.ts';
import { withPowerCuts } from './tables/power.ts';

/** Strangers have no outboxes, and {@link drawWhole} has `pass`. */
const LEFT_OUT = /^(noOutbox|open|pass)/;

/** These say what the lines are like, and keep nobody from getting one. */
const HARMLESS = /^(core|byContent|addressed|unsigned|asleep)$/;

/** Other steps and apps spoil most long scenes, so each fourth seed has its scenes alone, and few of the settings. */
const isBare = (seed: number): boolean => seed % 4 === 0;

const hasDevicesOrPass = (seed: number): boolean => seed % 4 === 1;

function drawWhole(seed: number): History {
  const random = seededRandom(`outbox ${seed}`);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const given = pick<History['settings']>([
    { twoDevices: true },
    { twoDevices: true },
    { pass: pick(['coin', 'stem']) },
    { twoDevices: true, pass: 'stem' },
  ]);
  const { settings, steps } = draw(seed, ['noOutbox'], given);
  return { seed, settings, steps: steps.toSpliced(random.below(steps.length + 1), 0, ...pick(WHOLE_SCENES)) };
}

export function drawOutbox(seed: number): History {
  if (hasDevicesOrPass(seed)) return drawWhole(seed);
  const random = seededRandom(`outbox ${seed}`);
  const pick = <T>(all: readonly T[]): T => all[random.below(all.length)] as T;
  const core = drawCoreSteps(seed);
  const kept = Object.entries(core.settings)
    .filter(([name]) => !LEFT_OUT.test(name))
    .filter(([name]) => !isBare(seed) || HARMLESS.test(name) || random.below(100) < 15);
  const drawn = Object.entries(OUTBOX_SETTINGS).filter(([, percent]) => random.below(100) < percent);
  const settings = { ...Object.fromEntries(kept), ...Object.fromEntries(drawn.map(([name]) => [name, true])) };
  // In most histories, people are seldom online together.
  const staysPercent = pick([0, 20, 100]);
  const alone = ({ stays, ...step }: Step): Step =>
    stays && random.below(100) < staysPercent ? { ...step, stays } : step;
  const blocks = (isBare(seed) ? [] : core.steps).map((step): readonly Step[] => [alone(step)]);
  for (let left = pick([1, 1, 2]); left > 0; left -= 1) {
    const [lead, friend] = pick([
      ['Ann', 'Bob'],
      ['Bob', 'Cat'],
      ['Cat', 'Bob'],
    ] as const);
    const scene = pick(OUTBOX_SCENES)(lead, friend);
    Object.assign(settings, scene.settings);
    blocks.splice(random.below(blocks.length + 1), 0, scene.steps);
  }
  return withPowerCuts({ seed, settings, steps: blocks.flat() });
}
