/**
 * The part of a group's core that enforces roles (docs/extensions/groups/README.md). It reports changes of roles to the
 * app, and keeps readers from writing. When the local user changes a role, `role-change-signer.ts` signs the
 * statements, and publishes them through the class in this file.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { MessageLog, MessageFields } from '../messages/message-log.ts';
import type { MembershipLog, Roles } from '../membership/membership-log.ts';
import type { GroupUpdate } from '../core/group-update-types.ts';
import { eventsBetween, stateOf, type RoleState } from './role-events.ts';
import { VoidEntryFilter } from './void-entry-filter.ts';
import { VoidQuota } from './void-quota.ts';
import { voidRangesOf } from './void-ranges.ts';

/**
 * The components of a group's core that roles need. `protocol-versions.ts` imports this file, so importing the core's
 * own types here would make a cycle.
 */
export interface RoleEnforcementPort {
  readonly our: PeerId;
  readonly members: MembershipLog;
  readonly log: MessageLog;
  readonly messageStore: { voids: VoidQuota | undefined };
  readonly event: { readonly nowMs: number; notify(news: GroupUpdate): void; refuse(reason: string): void };
  readonly membership: { readonly isIn: boolean; publish(statements: Iterable<object>): boolean; introduce(): void };
  readonly keepers: { run(work: (keeperSync: { hurry(nowMs: number, name: string): void }) => void): void };
  readonly author: { readonly numbers: { next(order: number): { readonly number: number } } };
}

export class RoleEnforcement {
  readonly voids: VoidEntryFilter;
  readonly port: RoleEnforcementPort;
  readonly #roles: Roles;
  /** The roles as of the end of the last event. */
  #state: RoleState;
  #lastOwner: PeerId | undefined;

  constructor(port: RoleEnforcementPort) {
    this.port = port;
    this.#roles = port.members.roles!;
    this.#state = stateOf(port.members);
    this.#lastOwner = this.#owner;
    this.voids = new VoidEntryFilter(port.members, port.log);
    port.messageStore.voids = new VoidQuota(port.members, port.log);
  }

  /** Reports changes of roles, and signs what they require. Call it in each event, after all changes of members. */
  review(): void {
    const { event, members, membership } = this.port;
    const before = this.#state;
    if (before.grants === members.grants) return;
    // Records a handover at once: after a restart, a rival that came meanwhile must not take its place.
    if (membership.isIn && this.#owner !== this.#lastOwner) membership.introduce();
    if (membership.isIn) this.releaseOfficer();
    [this.#state, this.#lastOwner] = [stateOf(members), this.#owner];
    if (membership.isIn)
      for (const one of eventsBetween(before, this.#state)) event.notify({ type: 'event', event: one });
  }

  /** Refuses the current event if members would hide this message. @param said `undefined` for an ephemeral one */
  refusesToWrite(said?: MessageFields): boolean {
    const { our, members, author } = this.port;
    const voids = voidRangesOf(members);
    if (!voids.ranges.has(our) || !members.isIn(our) || said?.changes?.isTakenBack === true) return false;
    const isVoid = voids.silences(our) || voids.covers(our, author.numbers.next(0).number);
    return !this.expect(isVoid ? 'reader' : undefined);
  }

  /** A device of the owner, if the group has one. */
  get #owner(): PeerId | undefined {
    return [...this.port.members.members.keys()].find((device) => this.#roles.roleOf(device) === 'owner');
  }

  /** Ends a restriction of the local owner or admin: one that a promotion had not seen, or a takeover has kept. */
  releaseOfficer(): void {
    const { our, members, log } = this.port;
    const role = voidRangesOf(members).silences(our) ? this.#roles.roleOf(our) : undefined;
    if (role === 'owner' || role === 'admin') this.publish(this.#roles.release([our], (device) => log.high(device)));
  }

  publish(statements: Iterable<object>): void {
    if (this.port.membership.publish(statements)) this.hurry();
  }

  hurry(): void {
    const { event, keepers } = this.port;
    keepers.run((keeperSync) => keeperSync.hurry(event.nowMs, 'roll'));
  }

  /**
   * Refuses the current event if there is a reason.
   * @returns whether there is none
   */
  expect(refusal: string | undefined): boolean {
    if (refusal !== undefined) this.port.event.refuse(refusal);
    return refusal === undefined;
  }
}
