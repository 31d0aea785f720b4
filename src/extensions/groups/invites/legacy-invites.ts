/**
 * Migrates invites that release 0.1 saved in the agent `groups`. At the start they move to the node's table of
 * invites, so their links still work.
 */
import { forget, type Effect } from '../../../base/agent.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { SavedInvite } from '../../../pals/invite-table.ts';

interface LegacyInvite {
  readonly group: string;
  readonly isOwn: boolean;
  readonly expiresMs: number;
  readonly by?: PeerId;
  readonly isOver?: boolean;
}

const PREFIX = 'invite/';

/** The legacy invites in the current format, by the hashes of their tokens. */
export function legacyInvites(
  saved: ReadonlyMap<string, unknown>,
  hasGroup: (name: string) => boolean,
): Readonly<Record<string, SavedInvite>> {
  const read = (key: string): SavedInvite => {
    const { group, isOwn, expiresMs, by, isOver } = saved.get(key) as LegacyInvite;
    // 0.1 saved only the group's name, which a later group can have, too.
    const isLeft = isOver === true || !hasGroup(group);
    return { group: isLeft ? null : group, isOwn, expiresMs, people: 1, by: by === undefined ? [] : [by] };
  };
  return Object.fromEntries(keysIn(saved).map((key) => [key.slice(PREFIX.length), read(key)]));
}

export function forgetLegacyInvites(saved: ReadonlyMap<string, unknown>): readonly Effect[] {
  return keysIn(saved).map((key) => forget(key));
}

function keysIn(saved: ReadonlyMap<string, unknown>): readonly string[] {
  return [...saved.keys()].filter((key) => key.startsWith(PREFIX));
}
