/**
 * Builds the status line that tells a user whether keepers will deliver their messages and files to friends while this
 * device is offline. Sans-I/O.
 */
import type { Group, Keeper } from '../../group-types.ts';

/** Tells the user whether keepers deliver while this device is offline. `undefined` if nobody else is in the groups. */
export function offlineText(...groups: readonly Pick<Group, 'keepers' | 'people'>[]): string | undefined {
  const shared = groups.filter(({ people }) => people.some(({ me }) => !me));
  const best = shared.map(({ keepers }) => bestOf(keepers));
  const [first] = best;
  if (shared.length === 0) return undefined;
  if (first === undefined || best.includes(undefined))
    return 'Your friends only get your messages while somebody who has them is online. No computer that could keep them is reachable: no relay, and no friend who runs hearsay all day.';
  const late = best.find((keeper) => keeper?.hasAll === false);
  if (late?.isFull)
    return `${computerOf(late)} has no room for everything. Your friends get the rest while you are online.`;
  if (late !== undefined) return `${computerOf(late)} does not have everything yet.`;
  const isOne = best.every((keeper) => keeper?.id === first.id);
  const kept = `${isOne ? `${computerOf(first)} keeps` : 'The computers of your friends keep'} your messages`;
  const [file, ...others] = best.flatMap((keeper) => keeper?.notKept ?? []);
  const [absent, ...more] = new Set(shared.flatMap(unreachedIn));
  if (absent !== undefined)
    return `${kept}, but ${absent}${more.length > 0 ? ` and ${more.length} more` : ''} may not get them from there yet. Stay online until they have been online with you.`;
  if (file === undefined) return `${kept}. You can go offline.`;
  return others.length === 0
    ? `${kept}, but not ${file.name}. Your friends only get that file while somebody who has it is online.`
    : `${kept}, but not ${others.length + 1} of your files. Your friends only get those while somebody who has them is online.`;
}

/** The sentence for closed groups with unconfirmed data. */
export function closedText([first, ...more]: readonly string[]): string | undefined {
  if (first === undefined) return undefined;
  return more.length === 0
    ? `"${first}" is closed, and not everything in it is sent yet.`
    : `"${first}" and ${more.length} more are closed, and not everything in them is sent yet.`;
}

export const LEFT_TEXT = 'You have left a group, and not everything that you wrote there is sent yet.';

/** The names of the people who use none of the keepers that have everything. */
function unreachedIn({ keepers, people }: Pick<Group, 'keepers' | 'people'>): readonly string[] {
  const complete = keepers.filter(({ hasAll }) => hasAll);
  return people.filter(({ id }) => complete.every(({ unusedBy }) => unusedBy?.includes(id))).map(({ name }) => name);
}

/** Picks the keeper that has all messages and lacks the fewest files, or else the first. */
function bestOf(keepers: readonly Keeper[]): Keeper | undefined {
  const lacking = ({ notKept = [] }: Keeper): number => notKept.length;
  return keepers.filter(({ hasAll }) => hasAll).sort((a, b) => lacking(a) - lacking(b))[0] ?? keepers[0];
}

function computerOf({ name }: Keeper): string {
  return name === undefined ? "A friend's computer" : `${name}'s computer`;
}
