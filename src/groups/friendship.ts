/** The options of `invite` and `remove` that are about friendship, which is apart from membership. */
import { expect } from '../errors.ts';
import type { PeerId } from '../ids.ts';
import type { Invites } from '../pals/invites.ts';
import type { Group } from './group.ts';

/** Makes a link to a group with these rules. @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function linkTo(
  invites: Invites,
  group: string,
  rules: number,
  { people, device, befriend }: NonNullable<Parameters<Group['invite']>[0]>,
): Promise<string> {
  expect(typeof befriend === 'boolean', 'befriend', 'to be true or false', befriend);
  const purpose = !befriend ? 'guest' : rules === 1 ? undefined : 'group';
  return invites.make({ group, isOwn: device, people, for: purpose });
}

/** Checks `unfriend`. @returns what to do after the removal @throws HearsayError `HEARSAY_BAD_CONFIG` */
export function unfriending(
  invites: Invites,
  unfriend: unknown,
  isSelf: boolean,
  devices: readonly PeerId[] = [],
): () => Promise<void> | undefined {
  expect(typeof unfriend === 'boolean', 'unfriend', 'to be true or false', unfriend);
  expect(!unfriend || !isSelf, 'unfriend', 'to be left out for yourself', unfriend);
  return () => (unfriend ? invites.command({ type: 'unfriend', devices }) : undefined);
}
