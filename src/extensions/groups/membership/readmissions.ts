/**
 * Reports that a readmission has revived entries. An entry counts under any grant of its author, so those that a
 * removal had revoked return as soon as some device offers them, which can be long after the readmission. Sans-I/O.
 */
import type { PeerId } from '../../../base/ids.ts';
import type { EventOutcome } from '../core/event-outcome.ts';
import type { Entry } from '../messages/message-log.ts';
import type { MembershipLog } from './membership-log.ts';

const KEY = 'readmissions';
const REASON =
  'a device that was removed is back, and so are messages or changes that it wrote before its return, and that did not count until now';

/** The device's last number that counted while it was out, and when this device heard of its return. */
type Readmission = readonly [device: PeerId, upTo: number, atMs: number];

export interface ReadmissionsPort {
  readonly saved: ReadonlyMap<string, unknown>;
  readonly members: Pick<MembershipLog, 'members'>;
  now(): number;
  outcome(): EventOutcome;
}

export class Readmissions {
  readonly #port: ReadmissionsPort;
  /** At most one for each device that the membership log lists. */
  #all: readonly Readmission[];

  constructor(port: ReadmissionsPort) {
    this.#port = port;
    this.#all = (port.saved.get(KEY) ?? []) as readonly Readmission[];
  }

  add(device: PeerId, upTo: number): void {
    const { members } = this.#port.members;
    const others = this.#all.filter(([other]) => other !== device && members.has(other));
    this.#set([...others, [device, upTo, this.#port.now()]]);
  }

  /** Call it at the end of each event. A clock decides only on the report, never on whether an entry counts. */
  review(): void {
    if (this.#all.length === 0) return;
    const { updates } = this.#port.outcome();
    const added = updates.flatMap((one) =>
      one.type === 'messages' ? one.entries : one.type === 'apps' ? one.added : [],
    );
    for (const readmission of this.#all) {
      const [device, upTo, atMs] = readmission;
      const isRevived = (entry: Entry): boolean => entry.author === device && entry.number > upTo && entry.at < atMs;
      if (!added.some(isRevived)) continue;
      const person = this.#port.members.members.get(device)?.person ?? device;
      updates.push({ type: 'event', event: { name: 'removal-undone', person, reason: REASON } });
      this.#set(this.#all.filter((other) => other !== readmission));
    }
  }

  #set(all: readonly Readmission[]): void {
    this.#all = all;
    this.#port.outcome().saves.push([KEY, all.length === 0 ? undefined : all]);
  }
}
