/**
 * Recognises the names of the library's own agents, such as those that run groups. Backups of app state, and the sync
 * of the apps' settings between a person's devices, use this to skip agents that are not the user's apps.
 */

/** Whether the name is neither that of a group's topic nor of a part of the node that may hold much data. */
export function mayBeApp(name: string): boolean {
  return !/^(group\/[0-9a-f]{48}|hearsay\/(me|kept|kept-for-members|outbox|lasting-pokes\/.*))$/.test(name);
}
