/**
 * Tells the apps in a group whether this device is missing any of their messages, and how much of the group's storage
 * quota those messages take. Both are available as properties and as events.
 */
import type { AgentEvent } from '../../base/agent.ts';
import type { GroupHandle } from '../../groups/api/group-handle.ts';
import type { InGroup } from '../run-agent-options.ts';

/**
 * Apps in a group get the event `nearly-full` once their messages take up this fraction of the group's storage quota
 * for such messages (our choice).
 */
const NEARLY_FULL_SHARE = 0.8;

export class AppLogStatus {
  readonly #group: GroupHandle;
  /**
   * The warnings (`incomplete`: app messages are missing; `nearly-full`: they take most of their storage quota) that
   * applied at the last call of {@link changes}, so that each is reported only when it begins to apply.
   */
  #reported: readonly string[];

  constructor(group: GroupHandle) {
    this.#group = group;
    this.#reported = this.warnings.map(({ name }) => name);
  }

  get isComplete(): boolean {
    return this.#group.shell!.apps.isComplete;
  }

  get storage(): InGroup['storage'] {
    const { log, maxBytes } = this.#group.shell!.apps;
    return { usedBytes: log.bytes, maxBytes };
  }

  /**
   * The warnings that apply now: `incomplete` if this device is missing app messages, and `nearly-full` if the group's
   * apps have used most of their quota.
   */
  get warnings(): readonly AgentEvent[] {
    const { storage } = this;
    const warnings: AgentEvent[] = [];
    if (!this.isComplete)
      warnings.push({ name: 'incomplete', reason: 'this device lacks messages of apps, and asks members for them' });
    if (storage.usedBytes >= NEARLY_FULL_SHARE * storage.maxBytes) {
      const reason = `the apps in this group have used ${storage.usedBytes} of ${storage.maxBytes} bytes`;
      warnings.push({ name: 'nearly-full', reason, detail: storage });
    }
    return warnings;
  }

  /**
   * Returns the events to emit to the app: `incomplete` (this device is missing app messages) and `nearly-full` (they
   * take most of their storage quota) if those have become true since the last call, and `complete` once the missing
   * app messages have arrived.
   */
  changes(): readonly AgentEvent[] {
    const [before, { warnings }] = [this.#reported, this];
    this.#reported = warnings.map(({ name }) => name);
    const isRepaired = before.includes('incomplete') && this.isComplete;
    return [...warnings.filter(({ name }) => !before.includes(name)), ...(isRepaired ? [{ name: 'complete' }] : [])];
  }
}
