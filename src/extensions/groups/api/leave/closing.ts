/**
 * The order in which a group's handle shuts down, on `close` and on `leave`. `remove-and-leave-operations.ts` signs the
 * goodbye.
 */
import { flagsOf } from '../../../../base/argument-checks.ts';
import { peerId, type PeerId } from '../../../../base/ids.ts';
import { refuseRemovedOptions } from '../../../../base/removed-options.ts';
import type { RemoveAndLeaveOperations } from './remove-and-leave-operations.ts';
import type { AttachmentLifecycle } from '../../attachments/attachment-lifecycle.ts';
import { FilesOfLeaver } from './files-of-leaver.ts';
import type { Group } from '../../group-types.ts';
import { closedError, refusalOf } from '../../core/refusals.ts';
import { APP_VALUES } from '../../core/group-storage.ts';
import type { GroupContext } from '../group-context.ts';

/** Aborts a `leave` that has to follow an upgrade first, since a group that is being left does not upgrade. */
class UpgradeDue extends Error {}

export class Closing {
  readonly #group: GroupContext;
  readonly #departures: RemoveAndLeaveOperations;
  readonly #files: AttachmentLifecycle;
  readonly #end: () => Promise<void>;
  /** Whether the latest `leave` was for all devices of our user. */
  #isEverywhere = false;
  /** The next owner that the latest `leave` named. */
  #successor: PeerId | undefined;

  /** @param end ends the handle's streams */
  constructor(
    group: GroupContext,
    departures: RemoveAndLeaveOperations,
    files: AttachmentLifecycle,
    end: () => Promise<void>,
  ) {
    [this.#group, this.#departures, this.#files, this.#end] = [group, departures, files, end];
  }

  /** Closes the group. Repeated calls return the same promise, which resolves once the group has closed. */
  close(): Promise<void> {
    const group = this.#group;
    if (group.closing === undefined) {
      // A running `leave` finishes first. Interrupting it would retain a group of which this device is no member.
      group.closing = Promise.resolve(group.leaving)
        .catch(() => undefined)
        .then(() => this.#stop());
      group.port.closes(group.closing);
    }
    return group.closing;
  }

  /** Like {@link leave}, but only hides the group if no other device is in it, so that one tap deletes no work. */
  async removeSelf(options?: Parameters<Group['leave']>[0]): Promise<void> {
    const group = this.#group;
    const { membership, unconfirmedData } = group.shell.core;
    if (group.isEnding || !membership.isIn || unconfirmedData.hasRecipients) return this.leave(options);
    await group.port.invites.revoke(undefined, { group: group.name });
    await group.port.hides(group.name);
    await this.close();
  }

  async leave(options?: Parameters<Group['leave']>[0]): Promise<void> {
    const group = this.#group;
    refuseRemovedOptions('leave', options);
    const { everywhere, force } = flagsOf(options, { everywhere: false, force: false }, ['successor']);
    const given = options?.successor;
    const successor = given === undefined || given === null ? undefined : peerId(given);
    this.#expectToLeave(everywhere, successor);
    if (group.leaving === undefined) {
      group.leaving = this.#leave(everywhere, force, successor);
      group.port.closes(group.leaving);
      group.leaving.catch(() => (group.leaving = undefined));
    }
    const { protocol } = group;
    return group.leaving.catch(async (error: unknown) => {
      if (!(error instanceof UpgradeDue)) throw error;
      await group.port.upgrades();
      if (group.protocol === protocol) throw closedError(group.name);
      return this.leave(options);
    });
  }

  /**
   * A device that has left, or is leaving, can no longer name a successor or remove the user's other devices.
   * @throws HearsayError `HEARSAY_NOT_A_MEMBER` if the call asks for that
   */
  #expectToLeave(isEverywhere: boolean, successor: PeerId | undefined): void {
    const group = this.#group;
    const isLeaving = group.leaving !== undefined;
    if (!isLeaving) [this.#isEverywhere, this.#successor] = [isEverywhere, successor];
    if (successor && successor !== this.#successor) throw refusalOf('not-a-member', group.name);
    const { members } = group.shell.members;
    const our = members.get(group.port.our);
    if (!isEverywhere || (isLeaving ? this.#isEverywhere : group.people.some(({ me }) => me))) return;
    if ([...members.values()].some((one) => one !== our && one.isIn && one.person === our?.person))
      throw refusalOf('not-a-member', group.name);
  }

  async #leave(isEverywhere: boolean, isForced: boolean, successor?: PeerId): Promise<void> {
    const group = this.#group;
    await group.closing;
    const isHeard = await this.#departures.signGoodbye(isEverywhere, isForced, successor, () => {
      if (group.closing === undefined) throw new UpgradeDue();
    });
    const files = await new FilesOfLeaver(group.shell, group.port.files, group.port.clock).take(this.#files, (cause) =>
      group.warn({ name: 'not-saved', reason: `an unsent file is lost: ${cause.message}` }),
    );
    const { owesLog } = group.shell.core.unconfirmedData;
    const reason = 'this device has left, and no member has confirmed its last messages. It offers them for 30 days';
    if (owesLog && !isHeard) group.warn({ name: 'undelivered', reason });
    const isOver = isHeard && files.length === 0 && !owesLog;
    // Open documents save their changes first, or one could be written after the group's data are deleted.
    await group.finish();
    await group.shell.eraseApps();
    await this.#files.remove();
    await group.command((core) => {
      core.wipe(isOver ? '' : APP_VALUES);
      core.unconfirmedData.files.replace(files, core.nowMs);
    });
    // Wipe the previous topics, too. While the goodbye is unheard, keep their protocol state: a member who missed the
    // upgrade can learn of it only there.
    await group.shell.commandEarlier((core) => core.wipe(isOver ? '' : APP_VALUES));
    await this.#stop();
    await group.port.left(group.name, isOver);
  }

  async #stop(): Promise<void> {
    const group = this.#group;
    if (group.isClosed) return;
    await group.finish()?.catch(() => undefined);
    await this.#end();
    await group.shell.close();
  }
}
