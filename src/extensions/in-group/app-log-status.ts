/**
 * Tells the apps in a group whether this device is missing any of their messages, and how much of the group's storage
 * quota those messages take. Both are available as properties and as events.
 */
import type { AgentEvent } from '../../base/agent.ts';
import { HearsayError } from '../../base/errors.ts';
import type { GroupHandle } from '../groups/api/group-handle.ts';
import { FILES_FULL, LOG_FULL } from '../groups/sync/shared-map-wiring.ts';
import type { InGroup } from './in-group-types.ts';
import type { AppStatus } from '../status/app-status.ts';
import { ENTRY_OVERHEAD_BYTES } from './app-message-codec.ts';

/** Apps get `nearly-full` at this share of the group's quota for app messages (our choice). */
const NEARLY_FULL_SHARE = 0.8;
/** The refusal of a larger write, which no single entry could hold, does not make the log count as full. */
const MAX_ORDINARY_BYTES: number = 2 ** 20;

export class AppLogStatus {
  readonly #group: GroupHandle;
  /** The warnings at the last call of {@link changes}, so that each is reported only when it begins. */
  #reported: readonly string[] = [];

  constructor(group: GroupHandle) {
    this.#group = group;
  }

  get isComplete(): boolean {
    return this.#group.shell.core.apps.isComplete;
  }

  get storage(): InGroup['storage'] {
    const { log, maxBytes } = this.#group.shell.core.apps;
    return { usedBytes: log.bytes, maxBytes };
  }

  /** The fields of `app.status` that say how much room the group has left, and who has left it for a new one. */
  get fields(): Partial<AppStatus> {
    const files = this.#noted(FILES_FULL);
    const [mover] = this.#group.movers;
    return {
      ...(this.#isNearlyFull && { isLogNearlyFull: true }),
      ...(this.#isFull && { isLogFull: true }),
      ...(files.length > 0 && { isFileQuotaNearlyFull: true }),
      ...(files.includes('full') && { isFileQuotaFull: true }),
      ...(mover !== undefined && { movedBy: { id: mover.id, name: mover.name, me: mover.me } }),
    };
  }

  /** The quota has refused a write. A log never fills to its last byte, so only this tells the members. */
  refused(bytes: number): void {
    if (bytes > MAX_ORDINARY_BYTES || !this.#isNearlyFull || this.#isFull) return;
    const neededBytes = this.storage.usedBytes + bytes;
    // The next refusal tries again.
    this.#group.command(({ map }) => map.noteOwn(LOG_FULL, neededBytes)).catch(() => undefined);
  }

  /** A store refuses a change of several parts before it writes the first. */
  onEvent({ name, reason, error }: AgentEvent): void {
    if (name !== 'call-rejected' || reason !== 'not-saved' || !(error instanceof HearsayError)) return;
    if (error.code === 'HEARSAY_TOO_LARGE' && error.field === 'state' && typeof error.value === 'number')
      this.refused(error.value);
  }

  get #isNearlyFull(): boolean {
    const { usedBytes, maxBytes } = this.storage;
    return usedBytes >= NEARLY_FULL_SHARE * maxBytes;
  }

  get #isFull(): boolean {
    const { usedBytes, maxBytes } = this.storage;
    const exceeds = (bytes: unknown): boolean => typeof bytes === 'number' && bytes > maxBytes;
    return this.#isNearlyFull && [usedBytes + ENTRY_OVERHEAD_BYTES, ...this.#noted(LOG_FULL)].some(exceeds);
  }

  #noted(key: string): readonly unknown[] {
    return this.#group.shell.core.map.replica.entriesOf(key).map(({ value }) => value);
  }

  /** The warnings that apply now. */
  get warnings(): readonly AgentEvent[] {
    const { storage } = this;
    const warnings: AgentEvent[] = [];
    if (!this.isComplete)
      warnings.push({ name: 'incomplete', reason: 'this device lacks messages of apps, and asks members for them' });
    if (this.#isNearlyFull) {
      const reason = `the apps in this group have used ${storage.usedBytes} of ${storage.maxBytes} bytes`;
      warnings.push({ name: 'nearly-full', reason, detail: storage });
    }
    return warnings;
  }

  /** Returns the warnings that are new since the last call, and `complete` once the log is repaired. */
  changes(): readonly AgentEvent[] {
    const [before, { warnings }] = [this.#reported, this];
    this.#reported = warnings.map(({ name }) => name);
    const isRepaired = before.includes('incomplete') && this.isComplete;
    return [
      ...warnings.filter(({ name }) => !before.includes(name)),
      ...(isRepaired ? [{ name: 'complete' } as const] : []),
    ];
  }
}
