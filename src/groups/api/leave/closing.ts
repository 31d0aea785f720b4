/**
 * The order in which a group's handle shuts down, on `close` and on `leave`. `remove-and-leave-operations.ts` signs the
 * goodbye.
 */
import { flagsOf } from '../../../base/argument-checks.ts';
import { peerId, type PeerId } from '../../../base/ids.ts';
import type { RemoveAndLeaveOperations } from './remove-and-leave-operations.ts';
import type { GroupCore } from '../../core/group-core.ts';
import type { AttachmentLifecycle } from '../../attachments/attachment-lifecycle.ts';
import type { GroupShell } from '../../core/group-shell.ts';
import { FilesOfLeaver } from './files-of-leaver.ts';
import type { Group, GroupEvent } from '../../group-types.ts';
import type { HandlePort } from '../group-handle-ports.ts';
import type { GroupProtocol } from '../../protocol-versions.ts';
import { closedError, refusalOf } from '../../core/refusals.ts';
import { APP_VALUES } from '../../core/group-storage.ts';

/** The part of a group's handle that closing needs. */
export interface ClosingHost {
  readonly name: string;
  readonly isClosed: boolean;
  readonly shell: GroupShell | undefined;
  readonly protocol: GroupProtocol;
  readonly people: Group['people'];
  readonly files: Pick<AttachmentLifecycle, 'lend' | 'remove'>;
  readonly departures: Pick<RemoveAndLeaveOperations, 'signGoodbye'>;
  command(run: (core: GroupCore) => void): Promise<void>;
  finish(): Promise<unknown> | undefined;
  end(): Promise<void>;
  warn(event: GroupEvent): void;
}

type Port = Pick<HandlePort, 'our' | 'closes' | 'left' | 'moves' | 'files' | 'clock'>;

/** Aborts a `leave` that has to follow an upgrade first, since a group that is being left does not upgrade. */
class UpgradeDue extends Error {}

export class Closing {
  readonly #group: ClosingHost;
  readonly #port: Port;
  #closing: Promise<void> | undefined;
  #leaving: Promise<void> | undefined;
  /** Whether the latest `leave` was for all devices of our user. */
  #isEverywhere = false;
  /** The next owner that the latest `leave` named. */
  #successor: PeerId | undefined;

  constructor(group: ClosingHost, port: Port) {
    this.#group = group;
    this.#port = port;
  }

  /** Whether `close` was called. */
  get isClosing(): boolean {
    return this.#closing !== undefined;
  }

  /** Whether `leave` was called, and has not failed. */
  get isLeaving(): boolean {
    return this.#leaving !== undefined;
  }

  /** Closes the group. Repeated calls return the same promise, which resolves once the group has closed. */
  close(): Promise<void> {
    if (this.#closing === undefined) {
      // A running `leave` finishes first. Interrupting it would retain a group of which this device is no member.
      this.#closing = Promise.resolve(this.#leaving)
        .catch(() => undefined)
        .then(() => this.#stop());
      this.#port.closes(this.#closing);
    }
    return this.#closing;
  }

  async leave(options?: Parameters<Group['leave']>[0]): Promise<void> {
    const { everywhere, now } = flagsOf(options, { everywhere: false, now: true });
    const given = options?.successor;
    const successor = given === undefined || given === null ? undefined : peerId(given);
    this.#expectToLeave(everywhere, successor);
    if (this.#leaving === undefined) {
      this.#leaving = this.#leave(everywhere, now, successor);
      this.#port.closes(this.#leaving);
      this.#leaving.catch(() => (this.#leaving = undefined));
    }
    const { protocol } = this.#group;
    return this.#leaving.catch(async (error: unknown) => {
      if (!(error instanceof UpgradeDue)) throw error;
      await this.#port.moves(protocol.successor);
      if (this.#group.protocol === protocol) throw closedError(this.#group.name);
      return this.leave(options);
    });
  }

  /**
   * A device that has left, or is leaving, can no longer name a successor or remove the user's other devices.
   * @throws HearsayError `HEARSAY_NOT_A_MEMBER` if the call asks for that
   */
  #expectToLeave(isEverywhere: boolean, successor: PeerId | undefined): void {
    const { isLeaving } = this;
    if (!isLeaving) [this.#isEverywhere, this.#successor] = [isEverywhere, successor];
    if (successor && successor !== this.#successor) throw refusalOf('not-a-member', this.#group.name);
    const { members } = this.#group.shell!.members;
    const our = members.get(this.#port.our);
    if (!isEverywhere || (isLeaving ? this.#isEverywhere : this.#group.people.some(({ me }) => me))) return;
    if ([...members.values()].some((one) => one !== our && one.isIn && one.person === our?.person))
      throw refusalOf('not-a-member', this.#group.name);
  }

  async #leave(isEverywhere: boolean, isUrgent: boolean, successor?: PeerId): Promise<void> {
    const group = this.#group;
    await this.#closing;
    const { departures } = group;
    const isHeard = await departures.signGoodbye(isEverywhere, isUrgent, successor, () => {
      if (!this.isClosing) throw new UpgradeDue();
    });
    const files = await new FilesOfLeaver(group.shell!, this.#port.files, this.#port.clock).take(group.files, (cause) =>
      group.warn({ name: 'not-saved', reason: `an unsent file is lost: ${cause.message}` }),
    );
    const isOver = isHeard && files.length === 0;
    // Open documents save their changes first, or one could be written after the group's data are deleted.
    await group.finish();
    await group.shell!.eraseApps();
    await group.files.remove();
    await group.command((core) => {
      core.wipe(isOver ? '' : APP_VALUES);
      core.outbox.files.replace(files, core.nowMs);
    });
    // Wipe the previous topics, too. While the goodbye is unheard, keep their protocol state: a member who missed the
    // upgrade can learn of it only there.
    await group.shell!.commandEarlier((core) => core.wipe(isOver ? '' : APP_VALUES));
    await this.#stop();
    await this.#port.left(group.name, isOver);
  }

  async #stop(): Promise<void> {
    const group = this.#group;
    if (group.isClosed) return;
    await group.finish()?.catch(() => undefined);
    await group.end();
    await group.shell!.close();
  }
}
