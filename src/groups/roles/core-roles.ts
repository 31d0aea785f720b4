/**
 * The part of a group's core for roles. It signs this device's changes and checks that each took effect, and it keeps
 * readers from writing. A refusal undoes the whole event, so no half of a change remains.
 */
import type { PeerId } from '../../ids.ts';
import type { Inviters } from '../group.ts';
import type { MessageLog, Said } from '../log.ts';
import type { Membership, Role, Roles } from '../membership.ts';
import type { KnownPerson, News } from '../news.ts';
import { peopleIn } from '../people.ts';
import { openProposalsOf } from './proposals.ts';
import { eventsBetween, stateOf } from './role-events.ts';
import type { RoleState } from './role-events.ts';
import { VoidFilter } from './void-filter.ts';
import { VoidQuota } from './void-quota.ts';
import { voidsOf } from './voids.ts';

/** The parts of the core that roles need. `protocol.ts` loads this file, so it cannot import their types. */
export interface CoreRolesPort {
  readonly our: PeerId;
  readonly members: Membership;
  readonly log: MessageLog;
  readonly kept: { voids: VoidQuota | undefined };
  readonly event: { readonly nowMs: number; tell(news: News): void; refuse(reason: string): void };
  readonly membership: { readonly isIn: boolean; say(statements: Iterable<object>): boolean; introduce(): void };
  readonly keepers: { run(work: (keeping: { hurry(nowMs: number, name: string): void }) => void): void };
  readonly author: { readonly numbers: { next(order: number): { readonly number: number } } };
}

export class CoreRoles {
  readonly voids: VoidFilter;
  readonly #port: CoreRolesPort;
  readonly #roles: Roles;
  /** As of the last event. */
  #state: RoleState;
  #lastOwner: PeerId | undefined;

  constructor(port: CoreRolesPort) {
    this.#port = port;
    this.#roles = port.members.roles!;
    this.#state = stateOf(port.members);
    this.#lastOwner = this.#owner;
    this.voids = new VoidFilter(port.members, port.log);
    port.kept.voids = new VoidQuota(port.members, port.log);
  }

  /** Call it in each event, after everything that may change the members. */
  review(): void {
    const { event, members, membership } = this.#port;
    const before = this.#state;
    if (before.grants === members.grants) return;
    // Records a handover at once: after a restart, a rival that came meanwhile must not take its place.
    if (membership.isIn && this.#owner !== this.#lastOwner) membership.introduce();
    if (membership.isIn) this.#releaseOfficer();
    [this.#state, this.#lastOwner] = [stateOf(members), this.#owner];
    if (membership.isIn)
      for (const one of eventsBetween(before, this.#state)) event.tell({ type: 'event', event: one });
  }

  /** Refuses the current event if members would hide this message. @param said `undefined` for an ephemeral one */
  refusesToWrite(said?: Said): boolean {
    const { our, members, author } = this.#port;
    const voids = voidsOf(members);
    if (!voids.ranges.has(our) || !members.isIn(our) || said?.changes?.isTakenBack === true) return false;
    const isVoid = voids.silences(our) || voids.covers(our, author.numbers.next(0).number);
    return !this.#expect(isVoid ? 'reader' : undefined);
  }

  /** Refuses the current event unless this device can give the person that role. @returns whether it can */
  expectToSet(id: PeerId, role: Role): boolean {
    if (!this.#expectRole(role === 'owner' ? 'owner' : undefined)) return false;
    const person = this.#person(id);
    return this.#expect(person === undefined ? 'nobody' : this.#roles.refusalToSet(person.inside, role));
  }

  setRole(id: PeerId, role: Role): void {
    if (!this.expectToSet(id, role)) return;
    const { members, log } = this.#port;
    const { inside } = this.#person(id)!;
    this.#say(this.#roles.setRole(inside, role, (device) => log.high(device)));
    const isAsWanted = (device: PeerId): boolean => voidsOf(members).silences(device) === (role === 'reader');
    this.#expectEffect(this.#person(id)?.role === role && inside.every(isAsWanted));
  }

  setInviters(inviters: Inviters): void {
    if (!this.#expectRole('owner')) return;
    this.#say(this.#roles.setInviters(inviters));
    this.#expectEffect(this.#roles.inviters === inviters);
  }

  takeOver(): void {
    const { our, members, membership } = this.#port;
    if (!this.#expectRole()) return;
    if (this.#roles.roleOf(our) !== 'owner') this.#say(this.#roles.propose());
    membership.introduce();
    this.#releaseOfficer();
    this.#expectEffect(this.#roles.roleOf(our) === 'owner' && !voidsOf(members).silences(our));
  }

  follow(id: PeerId): void {
    const { members, membership } = this.#port;
    if (!this.#expectRole()) return;
    const proposal = openProposalsOf(members).findLast(({ person }) => person === id);
    // Another device of our user may have accepted it a moment ago.
    if (proposal === undefined)
      return void this.#expect(this.#person(id)?.role === 'owner' ? undefined : 'no-proposal');
    this.#roles.follow(proposal.statement);
    membership.introduce();
    this.#hurry();
    this.#expectEffect(this.#person(id)?.role === 'owner');
  }

  /** Refuses the current event unless our user can leave the group to that person. */
  expectSuccessor(id: PeerId): void {
    if (this.expectToSet(id, 'owner')) this.#expect(this.#person(id)!.role === 'owner' ? 'own-successor' : undefined);
  }

  /** A device of the owner, if the group has one. */
  get #owner(): PeerId | undefined {
    return [...this.#port.members.members.keys()].find((device) => this.#roles.roleOf(device) === 'owner');
  }

  /** Ends a restriction of our user that a promotion had not seen, or that a takeover has kept. */
  #releaseOfficer(): void {
    const { our, members, log } = this.#port;
    const role = voidsOf(members).silences(our) ? this.#roles.roleOf(our) : undefined;
    if (role === 'owner' || role === 'admin') this.#say(this.#roles.setRole([our], role, (device) => log.high(device)));
  }

  #person(id: PeerId): KnownPerson | undefined {
    return peopleIn(this.#port.members).find((person) => person.id === id && person.isIn);
  }

  #say(statements: Iterable<object>): void {
    if (this.#port.membership.say(statements)) this.#hurry();
  }

  #hurry(): void {
    const { event, keepers } = this.#port;
    keepers.run((keeping) => keeping.hurry(event.nowMs, 'roll'));
  }

  /** @param role by default, any */
  #expectRole(role?: 'owner'): boolean {
    const { our, membership } = this.#port;
    if (!membership.isIn) return this.#expect('not-a-member');
    return this.#expect(role === undefined || this.#roles.roleOf(our) === role ? undefined : 'owner-only');
  }

  #expectEffect(hasEffect: boolean): boolean {
    return this.#expect(hasEffect ? undefined : 'no-effect');
  }

  /** @returns whether there is no refusal */
  #expect(refusal: string | undefined): boolean {
    if (refusal !== undefined) this.#port.event.refuse(refusal);
    return refusal === undefined;
  }
}
