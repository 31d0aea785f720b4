/** `group.moveTo`: hands a group's files to its successor, and tells the members. */
import { firstValueFrom } from 'rxjs';
import { expect } from '../../../base/errors.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { Person } from '../group-types.ts';
import { idOfGroup } from '../keys/group-credentials.ts';
import { MOVED, moveNoticesIn } from '../sync/move-notices.ts';
import { textOf } from '../sync/shared-map.ts';
import type { GroupContext } from './group-context.ts';

/** The pause between two looks for a copy of the notice, and the most looks (our choice: 10 s). */
const LOOK_MS = 100;
const MAX_LOOKS = 100;

type Handle = GroupContext & { readonly files: AttachmentLifecycle };
type Known = Pick<GroupContext, 'shell' | 'people'>;

export type Mover = Pick<Person, 'id' | 'name' | 'me'>;

/** The people who go on in another group, the latest first. */
export function moversOf({ shell, people }: Known): readonly Mover[] {
  const { members } = shell;
  const ids = moveNoticesIn(shell.core.map.replica, members).flatMap(({ device }) => personOf(shell, device) ?? []);
  return [...new Set(ids)].map(
    (id) => people.find((person) => person.id === id) ?? { id, name: members.nameOf(id), me: false },
  );
}

/** Whether a notice in `old` is about `next`. One that 0.6 signed counts for each group that its person has founded. */
export function isSuccessor(next: Pick<Known, 'shell'>, { shell }: Pick<Known, 'shell'>): boolean {
  const founder = personOf(shell, next.shell.core.map.credentials.creator);
  return moveNoticesIn(shell.core.map.replica, shell.members).some(
    ({ device, successor }) =>
      successor === tagOf(next) || (successor === device && personOf(shell, device) === founder),
  );
}

function personOf({ members }: Known['shell'], device: PeerId): PeerId | undefined {
  return members.members.get(device)?.person;
}

function tagOf({ shell }: Pick<Known, 'shell'>): string {
  return textOf([MOVED, idOfGroup(shell.core.map.credentials)]);
}

export async function moveTo(group: Handle, next: Handle): Promise<void> {
  const isOurs = next !== group && next.port.our === group.port.our;
  expect(isOurs && !next.isEnding, 'next', 'to be another open group of this node', next.name);
  await group.admitted();
  await next.files.inherit(group.files);
  const isOwner = next.people.some(({ me, role }) => me && role === 'owner');
  if (isSuccessor(next, group) || (!isOwner && moversOf(group).length > 0)) return;
  if (group.isReader) throw group.refusal('reader');
  await group.command(({ map, unconfirmedData }) => {
    if (map.put({ [MOVED]: tagOf(next) })) unconfirmedData.notices.set(MOVED, true);
  });
  for (let looks = 0; looks < MAX_LOOKS && isOnItsWay(group); looks += 1) await firstValueFrom(group.after(LOOK_MS));
}

/** With nobody to take it now, the notice stays unconfirmed. */
function isOnItsWay({ isEnding, keepers, shell }: GroupContext): boolean {
  return !isEnding && keepers.length > 0 && shell.core.unconfirmedData.owesNotice;
}
