/** A sequence of steps that chance rarely draws: a removal that misses entries which other members have. */
import type { Open } from '../device.ts';
import type { Step } from '../history.ts';
import { hasUnseenRemovals } from '../removal-seeds.ts';
import { GROUP_APPS } from './group-apps.ts';
import { revokeIn, type Picker } from './step.ts';

/** In the histories that have them, one comes first, and further ones at random. */
export function* unseenRemoval(picker: Picker | undefined, isFirst: boolean): Iterable<Step> {
  if (picker !== undefined && hasUnseenRemovals(picker.world.seed) && (isFirst || picker.oneIn(30)))
    yield* steps(picker);
}

function* steps(picker: Picker): Iterable<Step> {
  yield ['settle', {}];
  const { opens } = picker.world;
  const pairs = opens.flatMap((author) => opens.flatMap((one) => (hasAdmitted(one, author) ? [{ author, one }] : [])));
  const { author, one: remover } = picker.pick(pairs) ?? {};
  if (author === undefined || remover === undefined) return;
  const [by, whom] = [remover.device.label, author.device.label];
  function* call(pauseMs: number): Iterable<Step> {
    const args = GROUP_APPS.callInGroup.draw(picker);
    if (args !== undefined) yield ['callInGroup', { ...args, by: whom, group: author!.name }, pauseMs];
  }
  yield ['partition', { island: [by] }];
  for (let left = picker.below(3); left >= 0; left -= 1) yield* call(picker.pick([300, 3_000]));
  yield ['goOffline', { device: whom }];
  yield ['remove', { by, group: remover.name, whom, force: true, ...revokeIn(picker) }];
  // The others hear of it. The removed device does not, and goes on writing.
  yield ['partition', { island: [whom] }, picker.pick([300, 20_000, 20_000])];
  yield* call(0);
  if (!picker.oneIn(3)) yield ['settle', {}];
}

function hasAdmitted({ device, groupModel, isMember }: Open, other: Open): boolean {
  const admissions = groupModel === other.groupModel ? groupModel.admissionsOf(other.device.person) : [];
  return (
    isMember &&
    other.isMember &&
    device.person !== other.device.person &&
    admissions.some(({ inviter }) => inviter === device)
  );
}
