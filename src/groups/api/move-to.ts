/** `group.moveTo`: hands a group's files to its successor, and tells the members. */
import { firstValueFrom } from 'rxjs';
import { expect } from '../../base/errors.ts';
import type { AttachmentLifecycle } from '../attachments/attachment-lifecycle.ts';
import type { Person } from '../group-types.ts';
import { MOVED } from '../sync/shared-map-wiring.ts';
import type { GroupContext } from './group-context.ts';

/** The pause between two looks for a copy of the notice, and the most looks (our choice: 10 s). */
const LOOK_MS = 100;
const MAX_LOOKS = 100;

type Handle = GroupContext & { readonly files: AttachmentLifecycle };

/** The people whose devices have written the notice, sorted by id. A reader's does not count. */
export function moversOf({ shell, people }: Pick<GroupContext, 'shell' | 'people'>): readonly Person[] {
  const writers = shell.core.map.replica.writersOf(MOVED);
  return people
    .filter(({ role, devices }) => role !== 'reader' && devices.some((device) => writers.includes(device)))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}

export async function moveTo(group: Handle, next: Handle): Promise<void> {
  const isOurs = next !== group && next.port.our === group.port.our;
  expect(isOurs && !next.isEnding, 'next', 'to be another open group of this node', next.name);
  await group.admitted();
  await next.files.inherit(group.files);
  const isOwner = next.people.some(({ me, role }) => me && role === 'owner');
  if (moversOf(group).some(({ me }) => me || !isOwner)) return;
  if (group.isReader) throw group.refusal('reader');
  await group.command(({ map, outbox }) => {
    if (map.put({ [MOVED]: group.port.our })) outbox.notices.set(MOVED, true);
  });
  for (let looks = 0; looks < MAX_LOOKS && isOnItsWay(group); looks += 1) await firstValueFrom(group.after(LOOK_MS));
}

/** With nobody to take it now, the notice stays in the outbox. */
function isOnItsWay({ isEnding, keepers, shell }: GroupContext): boolean {
  return !isEnding && keepers.length > 0 && shell.core.outbox.owesNotice;
}
