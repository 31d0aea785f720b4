/**
 * Runs the predecessors of a group (the groups or earlier topics that it replaces) until the group has all their
 * content, and then deletes them.
 */
import { copyGroup } from './data-copy-for-upgrade-or-merge.ts';
import { topicOf } from '../keys/group-credentials.ts';
import type { Predecessor } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { bridgeToSuccessor } from './previous-topic-bridge.ts';
import type { AnyHandle } from './group-handle-registry.ts';

export class PredecessorGroups {
  readonly #name: string;
  readonly #directory: GroupRegistry;
  readonly #runGroup: (group: Predecessor) => Promise<GroupShell>;

  /**
   * @param name the local name of the current group. This object runs that group's predecessors: a private group that
   *   is merged into it, or its previous topics from before an upgrade
   */
  constructor(name: string, directory: GroupRegistry, runGroup: (group: Predecessor) => Promise<GroupShell>) {
    [this.#name, this.#directory, this.#runGroup] = [name, directory, runGroup];
  }

  /**
   * Copies the content of an earlier group, `before`, into the running group that replaces it, `app`, and switches the
   * app's handle over. Closes the new group if the copy fails.
   */
  async replace(handle: AnyHandle, before: Predecessor, app: GroupShell): Promise<void> {
    const old = handle.shell ?? (await this.#run(before));
    try {
      if (before.isCopied !== true) await copyGroup(old, app);
    } catch (error) {
      await app.close();
      if (handle.shell === undefined) await old.close();
      throw error;
    }
    await handle.followShell(app);
    // Delete the replaced group in the background. If the node stops meanwhile, the next start repeats the deletion.
    this.#forget(old, app).catch(() => undefined);
    // A core reports its keepers only when their status changes. So the handle may still list those of the replaced
    // group, which say nothing about the new group's stores, or have missed the new group's report. If this command
    // fails, the group has closed or restarts its core.
    await app.command((core) => core.keepers.run((sync) => void (sync.isReportDue = true))).catch(() => undefined);
  }

  async #run(group: Predecessor): Promise<GroupShell> {
    const shell = await this.#runGroup(group);
    if (group.before === undefined) return shell;
    const old = await this.#run(group.before).catch(async (error: unknown) => {
      await shell.close();
      throw error;
    });
    this.#forget(old, shell).catch(() => undefined);
    return shell;
  }

  /**
   * Deletes the group `old` once `app`, the group that replaces it, no longer needs it. Callers must not await this
   * method, or they could deadlock: it sends a write to the agent that saves the node's list of groups, and that agent
   * may be in the middle of admitting a newcomer when this method is called.
   */
  async #forget(old: GroupShell, app: GroupShell): Promise<void> {
    const isUpgrade = app.succeeds(old);
    if (isUpgrade) {
      app.earlier = old;
      await bridgeToSuccessor(old, app);
      app.earlier = undefined;
    }
    await old.commandEarlier((core) => core.wipe('', isUpgrade));
    await old.command((core) => core.wipe('', isUpgrade));
    await old.close();
    // Read the group's predecessors from the node's list of groups only now. The group may have been upgraded, or
    // merged into another group, while this method was waiting for the predecessor `old` to be deleted and closed.
    const { before } = this.#directory.groups.get(this.#name) ?? {};
    if (before !== undefined) await this.#directory.change(this.#name, { before: without(old.name, before) });
  }
}

/**
 * A group that replaced another, in a merge or an upgrade, links to it in the field `before`, which makes a linked list
 * from newest to oldest. Returns a copy of that list without the group that has this topic, and without all older ones.
 */
function without(topic: string, { before, ...group }: Predecessor): Predecessor | undefined {
  if (topicOf(group) === topic) return undefined;
  const rest = before && without(topic, before);
  return { ...group, ...(rest && { before: rest }) };
}
