/** Translates a group's updates for its files, which treat app entries as messages. */
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';

/** Presents app entries as messages, so that their files spread and stay whether the app runs or not. */
export function updatesForFiles(
  update: GroupUpdate,
  { apps, members }: Pick<GroupShell, 'apps' | 'members'>,
): readonly GroupUpdate[] {
  if (update.type === 'all') {
    // `lines` omits the blocks that are still undecoded, which is safe: none of their entries has an attachment.
    const lines = [...apps.log.lines.values()].map((line) =>
      line.filter((one) => !members.roles?.isVoid(one.author, one.number)),
    );
    return [{ ...update, entries: update.entries.concat(...lines) }];
  }
  if (update.type !== 'apps') return [update];
  return [
    { type: 'messages', entries: update.added },
    { type: 'dropped', entries: update.revoked },
  ];
}
