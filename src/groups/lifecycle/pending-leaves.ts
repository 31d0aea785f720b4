/**
 * Pending leaves: groups that this device left while no member was reachable. Each runs on, hidden from the app, until
 * a member has the goodbye and the unsent files. Its messages are deleted as soon as a member or a keeper has them.
 */
import { filter, firstValueFrom, merge, ReplaySubject, type Observable } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import type { PeerId } from '../../base/ids.ts';
import { after } from '../api/after.ts';
import { idOfGroup } from '../keys/group-credentials.ts';
import type { SavedGroup } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import { FilesOfLeaver } from '../api/leave/files-of-leaver.ts';
import { goodbyeDelivered$, stayOut } from '../api/leave/goodbye-delivery.ts';
import { TICK_MS } from '../presence/failure-detector.ts';

/** How often a leaver checks whether its files are still needed, in ms (our choice). */
const FILES_MS = 1_000;
/** How many of those checks a rejoining device waits for (our choice). */
const CHECKS_BEFORE_REJOINING = 3;

export interface PendingLeavesPort {
  readonly our: PeerId;
  readonly clock: Clock;
  readonly registry: GroupRegistry;
  readonly files: FilesContext;
  run(group: SavedGroup): Promise<GroupShell>;
}

interface PendingLeave {
  /** Settles once the group's data are deleted, or the node closes. */
  readonly over: Promise<void>;
  readonly giveUp: ReplaySubject<boolean>;
}

export class PendingLeaves {
  readonly #port: PendingLeavesPort;
  /** The groups that this device has left, and that still run in order to deliver its goodbye, by group id. */
  readonly #running = new Map<string, PendingLeave>();
  /** The groups that the user is joining again, which cannot run twice. */
  readonly #rejoining = new Set<string>();

  constructor(port: PendingLeavesPort) {
    this.#port = port;
  }

  /** Starts the saved pending leaves that do not run yet, and deletes those that the registry has given up. */
  resume(): void {
    for (const { group, isGivenUp } of this.#port.registry.pendingLeaves) {
      const id = idOfGroup(group);
      const { giveUp } = this.#running.get(id) ?? this.#begin(id, group);
      if (isGivenUp) giveUp.next(true);
    }
  }

  /** Waits until a member has the goodbye and the data are deleted. `false` if that takes longer than `withinMs`. */
  async ended(id: string, withinMs: number): Promise<boolean> {
    const pending = this.#running.get(id);
    this.#rejoining.add(id);
    if (pending !== undefined) await firstValueFrom(merge(pending.over, after(this.#port.clock, withinMs)));
    this.#rejoining.delete(id);
    return !this.#port.registry.pendingLeaves.some(({ group }) => idOfGroup(group) === id);
  }

  /** Stops all pending leaves when the node closes. They resume at its next start. */
  close(): void {
    for (const { giveUp } of this.#running.values()) giveUp.next(false);
  }

  #begin(id: string, group: SavedGroup): PendingLeave {
    const giveUp = new ReplaySubject<boolean>(1);
    const forget = (): void => void this.#running.delete(id);
    // After a failure the entry stays on disk, and the next `resume` tries again.
    const pending = { giveUp, over: this.#run(id, group, giveUp).then(forget, forget) };
    this.#running.set(id, pending);
    return pending;
  }

  async #run(id: string, group: SavedGroup, giveUp$: Observable<boolean>): Promise<void> {
    const { clock, registry } = this.#port;
    const shell = await this.#port.run(group);
    const files = new FilesOfLeaver(shell, this.#port.files, clock);
    const hasFiles = shell.core.outbox.files.all.size > 0;
    if (hasFiles) files.serve();
    let cancel = (): void => undefined;
    const tick = (): void => {
      cancel = clock.after(TICK_MS, tick);
      shell.command((core) => core.tick()).catch(() => undefined);
      shell.tickEarlier();
      files.tick();
    };
    tick();
    const out = stayOut(shell, this.#port.our);
    try {
      const endOf = (...takers: readonly string[]): Promise<string | boolean> =>
        firstValueFrom(merge(giveUp$, goodbyeDelivered$(shell, clock).pipe(filter((taker) => takers.includes(taker)))));
      let end = await endOf('member', 'keeper');
      if (end === 'keeper') {
        // The members may never ask that keeper, so the goodbye stays.
        await shell.command((core) => core.setRetention({ messages: 0, bytes: 0 }));
        end = await endOf('member');
      }
      if (end === 'member' && files.isNeeded) end = await this.#offer(id, shell, files, giveUp$);
      if (end === false) return;
      if (hasFiles) await files.end(true);
      await shell.commandEarlier((core) => core.wipe());
      await shell.command((core) => core.wipe());
    } finally {
      cancel();
      out.unsubscribe();
      await Promise.all([files.end(false), shell.close()]);
    }
    await registry.command({ type: 'farewell-over', id });
  }

  /** Deletes the messages, and waits while the files are needed. @returns `false` if the node closes first */
  async #offer(id: string, shell: GroupShell, files: FilesOfLeaver, giveUp$: Observable<boolean>): Promise<boolean> {
    await shell.command((core) => core.setRetention({ messages: 0, bytes: 0 }));
    for (let checks = 0; files.isNeeded && checks < CHECKS_BEFORE_REJOINING;) {
      const end = await firstValueFrom(merge(giveUp$, after(this.#port.clock, FILES_MS)));
      if (typeof end === 'boolean') return end;
      checks = this.#rejoining.has(id) ? checks + 1 : 0;
    }
    return true;
  }
}
