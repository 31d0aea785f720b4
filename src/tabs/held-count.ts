/**
 * Keeps the number of the messages that `outgoing` holds in a stash, so that a killed page's loss is reported. A
 * running page renews its entry, and an ending one removes it. So an old entry is that of a page without an end.
 */
import type { AgentEvent } from '../base/agent.ts';
import { ORPHAN_MS } from './action-queue.ts';
import type { Stash } from './tab-types.ts';

/** A hidden page may have only one tick a minute. */
const RENEW_MS = ORPHAN_MS / 6;

const REASON =
  'A page was killed, or is suspended, while `outgoing` held up to this many messages. They are lost, unless it goes on.';

export class HeldCount {
  readonly #stash: Stash | undefined;
  readonly #report: (event: AgentEvent) => void;
  #count = 0;
  #renewedMs = 0;

  /** @param stash `undefined` for an app without `outgoing` */
  constructor(stash: Stash | undefined, report: (event: AgentEvent) => void) {
    this.#stash = stash;
    this.#report = report;
  }

  /** A lower count waits for {@link renew}, so that a busy operator costs few writes. */
  raise(count: number): void {
    if (count > this.#count) this.#put(count);
  }

  renew(count: number): void {
    if (Math.abs(Date.now() - this.#renewedMs) > RENEW_MS) this.#put(0);
    this.#put(count);
  }

  /** Only in the tab with the node. */
  reportOrphans(): void {
    const orphans = this.#stash?.read(ORPHAN_MS);
    const count = orphans?.calls.reduce((sum, [, held]) => sum + Number(held), 0) ?? 0;
    if (count > 0) this.#report({ name: 'operator-dropped', detail: 'outgoing', reason: REASON, count });
    orphans?.taken();
  }

  #put(count: number): void {
    if (count === this.#count) return;
    if (this.#count === 0) this.#renewedMs = Date.now();
    this.#count = count;
    this.#stash?.put({ edits: [], calls: count === 0 ? [] : [['held', count]] });
  }
}
