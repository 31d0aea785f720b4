/** Histories of a family whose owner changes between the making and the opening of personal links. */
import { seededRandom } from '../../../../src/base/random.ts';
import type { Step } from '../history.ts';
import { linksOf } from '../personal-links.ts';
import type { World } from '../world.ts';
import { MESSAGES } from './messages.ts';
import { PERSONAL_LINKS } from './personal-links.ts';
import { roleAt } from './roles.ts';
import { Picker } from './step.ts';

const DRAWN = { ...PERSONAL_LINKS, send: MESSAGES.send };
const group = 'trip';

function* drawn(picker: Picker, ...names: readonly (keyof typeof DRAWN)[]): Iterable<Step> {
  for (const name of names) {
    const args = DRAWN[name].draw(picker);
    if (args !== undefined) yield [name, args, picker.pick([0, 300, 3_000])] as Step;
  }
}

function* succession(picker: Picker): Iterable<Step> {
  const members = picker.world.opens.filter(({ isMember }) => isMember);
  const owner = picker.pick(members.filter((open) => roleAt(open) === 'owner'))?.device.label;
  const heir = picker.pick(members.filter((open) => roleAt(open) !== 'owner'))?.device.label;
  if (owner === undefined || heir === undefined) return;
  if (picker.oneIn(2)) yield ['handOver', { by: owner, group, whom: heir }];
  else {
    if (!picker.oneIn(4)) yield ['vanish', { device: owner, afterMs: 0 }, 300];
    yield ['takeOver', { by: heir, group }];
  }
  if (picker.oneIn(2)) yield* drawn(picker, 'inviteFor');
  yield ['settle', {}];
  if (!picker.oneIn(4)) yield ['remove', { by: heir, group, whom: owner, force: true }, 3_000];
}

export function* drawNewOwners(
  world: World,
  firstGroup: (picker: Picker, people: readonly string[]) => Iterable<Step>,
): Iterable<Step> {
  const picker = new Picker(world, seededRandom(`new owners ${world.seed}`));
  yield ['add', { device: 'Ray', isKeeper: true, isForAnybody: true }];
  yield ['add', { device: 'Ann' }];
  yield* firstGroup(picker, ['Ann']);
  if (world.protocol === 2) yield ['upgrade', { by: 'Ann', group }, 6_000];
  yield ['inviteFor', { by: 'Ann', group, link: 1_000, person: 'Pat' }];
  yield* drawn(picker, 'openLink', 'send', 'inviteFor');
  for (let left = picker.pick([1, 2]); left > 0; left -= 1) {
    yield ['settle', {}];
    yield* succession(picker);
    yield* drawn(picker, 'send', 'inviteFor');
    if (picker.oneIn(4)) yield* drawn(picker, 'revokeLink');
    yield ['settle', {}];
    for (const link of linksOf(world).keys()) if (!picker.oneIn(3)) yield ['openLink', { link }];
  }
  yield ['settle', { n: 100_000 }];
}
