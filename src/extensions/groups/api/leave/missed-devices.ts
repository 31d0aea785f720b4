/**
 * Completes the removal of a person with a device that joined by an invite of its own. Only that device's profile says
 * whose it is, and the profile can arrive after the removal.
 */
import { filter } from 'rxjs';
import type { PeerId } from '../../../../base/ids.ts';
import type { GroupCore } from '../../core/group-core.ts';
import { devicesWith } from '../../membership/grants.ts';
import type { GroupContext } from '../group-context.ts';
import type { SyncBarrier } from '../sync-barrier.ts';

/** The key of the people whom this device has removed, by their first grants, each with the option `revoke`. */
const REMOVED = 'removed-people';
/** How many of them are remembered (our choice: the newest, of 70 bytes each). */
const MAX_REMOVED = 128;

type RemovedPerson = readonly [person: string, isFinal: boolean];

export class MissedDevices {
  readonly #group: GroupContext;
  readonly #barrier: SyncBarrier;
  readonly #reported = new Set<PeerId>();

  constructor(group: GroupContext, barrier: SyncBarrier) {
    this.#group = group;
    this.#barrier = barrier;
    // After a failure, the next change of the members or the next start tries again.
    group.updates$
      .pipe(filter(({ type }) => type === 'all' || type === 'people'))
      .subscribe(() => void this.review().catch(() => undefined));
  }

  /** Call it in the event that removes these people. */
  note(core: GroupCore, people: readonly string[], isFinal: boolean): void {
    if (core.members.namedBy === undefined) return;
    core.save({ [REMOVED]: [...this.#removed, ...people.map((one) => [one, isFinal])].slice(-MAX_REMOVED) });
  }

  /** Removes the devices that belong to a removed person, and raises `still-in` where this device may not. */
  async review(): Promise<void> {
    const group = this.#group;
    if (this.#missed.length === 0) return;
    await Promise.all(this.#missed.map(([device, isFinal]) => this.#remove(device, isFinal)));
    const reason = 'this is a device of a person whom you removed. Ask its inviter or the owner to remove it';
    const missed = this.#missed.map(([device]) => device).filter((device) => this.#removableWith(device).length === 0);
    for (const device of missed) this.#reported.add(device);
    for (const person of new Set(missed.map((device) => group.shell.members.members.get(device)!.person)))
      group.warn({ name: 'still-in', person, reason });
  }

  async #remove(device: PeerId, isFinal: boolean): Promise<void> {
    const sign = ({ membership }: GroupCore): void => {
      const devices = this.#missed.some(([one]) => one === device) ? this.#removableWith(device) : [];
      if (devices.length > 0) membership.remove(devices, [], isFinal);
    };
    await this.#barrier.removeAutomatically(isFinal ? [] : this.#removableWith(device), () =>
      this.#group.command(sign),
    );
  }

  /** All devices of that device's person, or none if this device may not remove them. */
  #removableWith(device: PeerId): readonly PeerId[] {
    const { our, members, membership } = this.#group.shell.core;
    const devices = devicesWith([device], members.grants);
    const mayRemove = !devices.includes(our) && membership.refusalToRemove(devices) === undefined;
    return members.isIn(device) && mayRemove ? devices : [];
  }

  get #removed(): readonly RemovedPerson[] {
    return (this.#group.shell.savedValue(REMOVED) ?? []) as readonly RemovedPerson[];
  }

  get #missed(): readonly (readonly [device: PeerId, isFinal: boolean])[] {
    const [removed, { members, our }] = [new Map(this.#removed), this.#group.shell];
    if (removed.size === 0 || !members.mayRead(our)) return [];
    // A removal that was undone counts no longer.
    for (const { person, isOpen } of members.grants) if (isOpen) removed.delete(person);
    return [...(members.namedBy?.() ?? [])].flatMap(([device, people]) => {
      const person = people.find((one) => removed.has(one));
      return person === undefined || this.#reported.has(device) ? [] : [[device, removed.get(person)!] as const];
    });
  }
}
