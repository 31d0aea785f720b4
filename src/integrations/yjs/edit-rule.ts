/** The edits of a document that a group refuses: those of a user who may not write, and values that are too large. */
import type * as Y from 'yjs';
import { HearsayError } from '../../base/errors.ts';
import type { DocumentGroup } from '../../extensions/groups/api/group-internals.ts';
import type { EditRule } from './edit-guard.ts';
import type { Yjs } from './imported-yjs.ts';
import { largeValueIn } from './update-splitter.ts';

/** The largest value that syncs. Members accept deltas of up to 4 MiB, and a part holds other updates, too. */
export const MAX_VALUE_BYTES: number = 3.5 * 2 ** 20;

const WHY_READ_ONLY = { reader: 'you can only read in this group', 'not-a-member': 'you are no longer in this group' };

/** Why this device may not write to the group's documents, as a reason for `group.refusal`. */
export function readOnlyReason({ isReader, shell }: DocumentGroup): keyof typeof WHY_READ_ONLY | undefined {
  if (isReader) return 'reader';
  return !shell.members.isIn(shell.our) && shell.members.isRemoved(shell.our) ? 'not-a-member' : undefined;
}

/** @param name the document's name in the group */
export function editRule(group: DocumentGroup, name: string, yjs: Yjs): EditRule {
  let hasWarned = false;
  return (inserted: readonly Y.Item[]) => {
    const why = readOnlyReason(group);
    if (why !== undefined) {
      const report = (): void => {
        const reason = `${WHY_READ_ONLY[why]}, so your changes of ${name} are undone`;
        if (!hasWarned) group.warn({ name: 'not-saved', reason });
        hasWarned = true;
      };
      return { error: group.refusal(why), report };
    }
    hasWarned = false;
    const large = largeValueIn(yjs, inserted, MAX_VALUE_BYTES);
    if (large === undefined) return undefined;
    const reason = `A change of ${name} is undone, because it has a value of more than 3.5 MiB. Attach that as a file.`;
    return {
      error: new HearsayError('HEARSAY_TOO_LARGE', { field: 'doc', message: reason }),
      report: () => group.warn({ name: 'too-large', reason, value: large.value }),
    };
  };
}
