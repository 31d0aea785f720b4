/**
 * Pending leaves: groups that this device left while no member was reachable. Each runs on, hidden from the app, until
 * a member has the goodbye, the device's messages and its unsent files, or these have been offered for 30 days.
 * Those begin at the first confirmed time after the leave, since the clock may have been wrong at the call.
 */
import { filter, firstValueFrom, merge, ReplaySubject, type Observable } from 'rxjs';
import type { Clock } from '../../../base/clock.ts';
import { confirmedNow, isConfirmed } from '../../../base/confirmed-clock.ts';
import { hasPassed } from '../../../base/confirmed-time.ts';
import type { PeerId } from '../../../base/ids.ts';
import { after } from '../api/after.ts';
import { idOfGroup } from '../keys/group-credentials.ts';
import type { SavedGroup, SavedPendingLeave } from '../invites/group-registry-agent.ts';
import type { GroupRegistry } from '../invites/group-registry.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { FilesContext } from '../files/file-api-interfaces.ts';
import { FilesOfLeaver, leaversFolder } from '../api/leave/files-of-leaver.ts';
import { goodbyeDelivered$, stayOut } from '../api/leave/goodbye-delivery.ts';
import { TICK_MS } from '../presence/failure-detector.ts';
import type { GroupContext } from '../api/group-context.ts';
import type { LazyGroupFiles } from '../files/lazy-group-files.ts';

/** How long a leaver offers its files and messages, in ms: as long as a keeper would hold them. */
const OFFERED_MS = 30 * 24 * 60 * 60 * 1000;
/** How long it offers them at least to a member who has just taken the goodbye, in ms (our choice). */
const LAST_OFFER_MS = 60_000;
/** How often a leaver checks whether its data are still needed, in ms (our choice). */
const CHECK_MS = 1_000;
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
  /** See {@link isSent}. Set once the group runs. */
  readonly #sentChecks = new Map<string, () => boolean>();
  /** The groups that the user is joining again, which cannot run twice. */
  readonly #rejoining = new Set<string>();

  constructor(port: PendingLeavesPort) {
    this.#port = port;
  }

  /** Starts the saved pending leaves that do not run yet, and deletes those that the registry has given up. */
  resume(): void {
    for (const leave of this.#port.registry.pendingLeaves) {
      const id = idOfGroup(leave.group);
      const { giveUp } = this.#running.get(id) ?? this.#begin(id, leave);
      if (leave.isGivenUp) giveUp.next(true);
    }
    const { registry, files, clock } = this.#port;
    for (const [id, { topic, untilMs }] of registry.returningFiles) {
      const isInUse = this.#running.has(id) || registry.nameOf((group) => idOfGroup(group) === id) !== undefined;
      if (hasPassed(untilMs, confirmedNow(clock)) && !isInUse)
        this.#deleteReturning(id, leaversFolder(topic, files, clock)).catch(() => undefined);
    }
  }

  /** Whether a member or a reachable keeper has all that this device still offers in a group that it has left. */
  isSent(id: string): boolean {
    return this.#sentChecks.get(id)?.() === true;
  }

  /** Waits until a member has the goodbye and the data are deleted. `false` if that takes longer than `withinMs`. */
  async ended(id: string, withinMs: number): Promise<boolean> {
    const pending = this.#running.get(id);
    this.#rejoining.add(id);
    if (pending !== undefined) await firstValueFrom(merge(pending.over, after(this.#port.clock, withinMs)));
    this.#rejoining.delete(id);
    return !this.#port.registry.pendingLeaves.some(({ group }) => idOfGroup(group) === id);
  }

  /** Moves the files that this device was still offering back into a group that it has joined again. */
  async rejoined(
    id: string,
    group: Pick<GroupContext, 'shell' | 'warn'> & { readonly files: LazyGroupFiles },
  ): Promise<void> {
    const { registry, files: context, clock } = this.#port;
    const returning = registry.returningFiles.get(id);
    if (returning === undefined) return;
    const folder = leaversFolder(returning.topic, context, clock);
    try {
      for (const file of returning.files) {
        const blob = await folder.lend(file, false);
        if (blob === undefined) continue;
        await group.files.take(blob, () => true);
        await group.shell.command(({ unconfirmedData, nowMs }) => unconfirmedData.files.add(file, nowMs));
      }
      await this.#deleteReturning(id, folder);
    } catch (error) {
      group.warn({ name: 'not-saved', reason: `unsent files return at the next start: ${(error as Error).message}` });
      await folder.close().catch(() => undefined);
    }
  }

  async #deleteReturning(id: string, folder: LazyGroupFiles): Promise<void> {
    await folder.remove();
    // Not awaited: an admission blocks the registry until the group runs. A stale record finds an empty folder.
    this.#port.registry.command({ type: 'returning', id }).catch(() => undefined);
  }

  /** Stops all pending leaves when the node closes. They resume at its next start. */
  close(): void {
    for (const { giveUp } of this.#running.values()) giveUp.next(false);
  }

  #begin(id: string, leave: SavedPendingLeave): PendingLeave {
    const giveUp = new ReplaySubject<boolean>(1);
    const forget = (): void => {
      this.#running.delete(id);
      this.#sentChecks.delete(id);
    };
    // After a failure the entry stays on disk, and the next `resume` tries again.
    const pending = { giveUp, over: this.#run(id, leave, giveUp).then(forget, forget) };
    this.#running.set(id, pending);
    return pending;
  }

  async #run(id: string, leave: SavedPendingLeave, giveUp$: Observable<boolean>): Promise<void> {
    const { clock, registry } = this.#port;
    const shell = await this.#port.run(leave.group);
    const topic = leave.filesTopic ?? shell.name;
    const files = new FilesOfLeaver(shell, this.#port.files, clock, topic);
    const hasFiles = shell.core.unconfirmedData.files.all.size > 0;
    if (hasFiles) files.serve();
    let { untilMs } = leave;
    const isOver = (): boolean => untilMs !== undefined && hasPassed(untilMs, confirmedNow(clock));
    const isLogSent = (): boolean => !shell.core.unconfirmedData.owesLog || shell.core.keepers.hasAll;
    this.#sentChecks.set(id, () => isOver() || (isLogSent() && files.areSent));
    let cancel = (): void => undefined;
    const tick = (): void => {
      cancel = clock.after(TICK_MS, tick);
      untilMs ??= this.#beginPeriod(id);
      if (isOver()) deleteMessages(shell).catch(() => undefined);
      shell.command((core) => core.tick()).catch(() => undefined);
      shell.tickEarlier();
      files.tick();
    };
    tick();
    const out = stayOut(shell, this.#port.our);
    try {
      // A keeper is not enough, since the members may never ask it.
      const heard$ = goodbyeDelivered$(shell, clock).pipe(filter((taker) => taker === 'member'));
      let end = await firstValueFrom(merge(giveUp$, heard$));
      const heardMs = clock.now();
      const isOffered = (): boolean => !isOver() || clock.now() - heardMs < LAST_OFFER_MS;
      const owesLog = (): boolean => shell.core.unconfirmedData.owesLog && isOffered();
      const owesFiles = (): boolean => files.isNeeded && isOffered();
      if (end === 'member') end = await this.#offer(owesLog, giveUp$);
      if (end === 'member' && owesFiles()) {
        await deleteMessages(shell);
        end = await this.#offer(owesFiles, giveUp$, () => this.#rejoining.has(id));
      }
      if (end === false) return;
      untilMs ??= clock.now() + OFFERED_MS;
      const returning = { topic, files: shell.core.unconfirmedData.onlyCopies.files, untilMs };
      if (end === 'member' && owesFiles()) await registry.command({ type: 'returning', id, returning });
      else if (hasFiles) await files.end(true);
      await shell.commandEarlier((core) => core.wipe());
      await shell.command((core) => core.wipe());
    } finally {
      cancel();
      out.unsubscribe();
      await Promise.all([files.end(false), shell.close()]);
    }
    await registry.command({ type: 'farewell-over', id });
  }

  /** @returns the end of the period, or `undefined` while the clock is in doubt */
  #beginPeriod(id: string): number | undefined {
    const { clock, registry } = this.#port;
    if (!isConfirmed(clock)) return undefined;
    const untilMs = clock.now() + OFFERED_MS;
    // If this write fails, the next start begins the period again.
    registry.command({ type: 'farewell-until', id, untilMs }).catch(() => undefined);
    return untilMs;
  }

  /**
   * Waits while a member may need some data.
   * @param isRejoining ends the wait after a few checks, for data that survive a return to the group
   * @returns `false` if the node closes first, and `true` if the leave is given up
   */
  async #offer(
    isNeeded: () => boolean,
    giveUp$: Observable<boolean>,
    isRejoining: () => boolean = () => false,
  ): Promise<'member' | boolean> {
    for (let checks = 0; isNeeded() && checks < CHECKS_BEFORE_REJOINING;) {
      const end = await firstValueFrom(merge(giveUp$, after(this.#port.clock, CHECK_MS)));
      if (typeof end === 'boolean') return end;
      checks = isRejoining() ? checks + 1 : 0;
    }
    return 'member';
  }
}

async function deleteMessages(shell: GroupShell): Promise<void> {
  if (shell.core.messageStore.retention.messages > 0)
    await shell.command((core) => core.setRetention({ messages: 0, bytes: 0 }));
}
