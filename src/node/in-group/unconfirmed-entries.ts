/** Counts this device's messages of one app that lie above the highest sequence number which others have confirmed. */
import type { GroupHandle } from '../../groups/api/group-handle.ts';
import { messageIn } from './app-message-codec.ts';

export class UnconfirmedEntries {
  readonly #group: GroupHandle;
  readonly #app: string;
  /** Names the log and the device, since a merge or a backup brings saved values to another sequence. */
  readonly #key: string;
  #confirmed: number;
  /** The app's unconfirmed sequence numbers up to `#scanned`, so that each entry is decoded once at most. */
  #numbers: number[] = [];
  #scanned = 0;

  constructor(group: GroupHandle, app: string) {
    const shell = group.shell!;
    this.#group = group;
    this.#app = app;
    this.#key = `confirmed/${shell.name}/${shell.our}`;
    this.#confirmed = Math.min((shell.savedValue(this.#key) as number | undefined) ?? 0, this.#last);
  }

  /** The sequence number of this device's newest entry of any app, unless it is confirmed. */
  get awaited(): number | undefined {
    return this.#last > this.#confirmed ? this.#last : undefined;
  }

  get count(): number {
    const { our, apps } = this.#group.shell!;
    for (const entry of apps.log.by(our, Math.max(this.#confirmed, this.#scanned))) {
      if (messageIn(this.#app, entry) !== undefined) this.#numbers.push(entry.number);
      this.#scanned = entry.number;
    }
    return this.#numbers.length;
  }

  isConfirmed(number: number): boolean {
    return number <= this.#confirmed;
  }

  confirm(claimed: number): void {
    const upTo = Math.min(claimed, this.#last);
    if (upTo <= this.#confirmed) return;
    this.#confirmed = upTo;
    this.#numbers = this.#numbers.filter((number) => number > upTo);
    // After a failed write, the next start counts too many until the next receipt.
    this.#group.command((core) => core.save({ [this.#key]: upTo }), true).catch(() => undefined);
  }

  get #last(): number {
    const { our, apps } = this.#group.shell!;
    return apps.log.lines.get(our)?.at(-1)?.number ?? 0;
  }
}
