/**
 * Runs the predecessors of a group (the groups or earlier topics that it replaces) until the group has all their
 * content, and then deletes them.
 */
import { copyGroup } from './copy-group.ts';
import { topicOf } from '../keys/group-credentials.ts';
import type { Predecessor } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import type { GroupShell } from '../core/group-shell.ts';
import { bridgeToSuccessor } from './previous-topic-bridge.ts';
import type { AnyHandle } from './open-group-registry.ts';

export class PredecessorGroups {
  readonly #name: string;
  readonly #registry: GroupRegistry;
  readonly #runGroup: (group: Predecessor) => Promise<GroupShell>;

  /** @param name the local name of the successor */
  constructor(name: string, registry: GroupRegistry, runGroup: (group: Predecessor) => Promise<GroupShell>) {
    [this.#name, this.#registry, this.#runGroup] = [name, registry, runGroup];
  }

  /** Copies the predecessor into its successor `app`, and attaches the handle. Closes `app` if the copy fails. */
  async replace(handle: AnyHandle, before: Predecessor, successor: GroupShell): Promise<void> {
    const old = handle.shellIfAny ?? (await this.#run(before));
    try {
      if (before.isCopied !== true) await copyGroup(old, successor);
    } catch (error) {
      await successor.close();
      if (handle.shellIfAny === undefined) await old.close();
      throw error;
    }
    await handle.dispatcher.follow(successor);
    // Delete the replaced group in the background. If the node stops meanwhile, the next start repeats the deletion.
    this.#forget(old, successor).catch(() => undefined);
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

  /** Deletes a predecessor once it is not needed. Awaiting it can deadlock while the registry admits a newcomer. */
  async #forget(old: GroupShell, successor: GroupShell): Promise<void> {
    const isUpgrade = successor.succeeds(old);
    if (isUpgrade) {
      successor.earlier = old;
      await bridgeToSuccessor(old, successor);
      successor.earlier = undefined;
    }
    await old.commandEarlier((core) => core.wipe('', isUpgrade));
    await old.command((core) => core.wipe('', isUpgrade));
    await old.close();
    // Read the record anew: the group may have been upgraded or replaced again meanwhile.
    const { before } = this.#registry.groups.get(this.#name) ?? {};
    if (before !== undefined) await this.#registry.change(this.#name, { before: without(old.name, before) });
  }
}

/** The predecessors that are newer than the one with that topic. */
function without(topic: string, { before, ...group }: Predecessor): Predecessor | undefined {
  if (topicOf(group) === topic) return undefined;
  const rest = before && without(topic, before);
  return { ...group, ...(rest && { before: rest }) };
}
