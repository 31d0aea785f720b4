/**
 * Recognises the names of the library's own agents, such as those that run groups. Backups of app state, and the sync
 * of the apps' settings between a person's devices, use this to skip agents that are not the user's apps.
 */

/**
 * Whether an agent may be one of the user's apps, judging by its name alone. To know for sure, a caller has to load the
 * agent's saved state from disk. This filter avoids loading state that may be large and never belongs to an app: that
 * of groups, of `node.me`, and the data that this node stores as a keeper.
 */
export function mayBeApp(name: string): boolean {
  return !/^(group\/[0-9a-f]{48}|hearsay\/(me|kept|kept-for-members))$/.test(name);
}
