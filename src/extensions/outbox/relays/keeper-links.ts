/**
 * The outbox's links to all its relays. Rounds and reads wait for every session, so a relay that keeps another one idle
 * is suspended for a while, and is repaired afterwards like one that was down. I/O adapter.
 */
import type { PeerId } from '../../../base/ids.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { KeeperLink, type KeeperLinkEvents, type LinkState } from './keeper-link.ts';
import type { KeeperSession } from './keeper-session.ts';
import type { KeeperPort } from '../outbox-port.ts';

export interface KeeperLinksEvents extends Omit<KeeperLinkEvents, 'siblings' | 'requested'> {
  /** Whether some friend reads at the relay behind this address, and at none of the others. */
  isNeeded(address: string, others: readonly PeerId[]): boolean;
}

/** How long a relay may at first be silent beside an idle one (our choice: several slow round trips). */
export const PATIENCE_MS = 2_000;
const CHECK_MS = 500;

export class KeeperLinks {
  readonly all: readonly KeeperLink[];
  readonly #port: KeeperPort;
  readonly #events: KeeperLinksEvents;
  readonly #alarm: Alarm;
  /** It doubles with each suspension, so that a slow relay is served in the end. */
  readonly #patienceMs = new Map<KeeperLink, number>();

  /** @param storeId of the own outbox */
  constructor(storeId: string, port: KeeperPort, events: KeeperLinksEvents) {
    const ofLink = { ...events, siblings: () => this.all, requested: () => this.#checkSoon() };
    this.#port = port;
    this.#events = events;
    this.#alarm = new Alarm(port.clock, () => this.#suspendLaggards());
    this.all = port.addresses.map((address) => new KeeperLink(address, storeId, port, ofLink));
  }

  /** One for each relay that is ready, however many addresses lead to it. */
  get sessions(): readonly KeeperSession[] {
    return this.all.flatMap(({ session }) => session ?? []);
  }

  get areOutdated(): boolean {
    return this.all.every(({ state }) => state === 'outdated');
  }

  /** Whether a relay that alone serves some friend is about to be ready. */
  get isAwaiting(): boolean {
    return this.all.some((link) => (link.state === 'connecting' || link.isSuspended) && this.#isNeeded(link));
  }

  has(state: LinkState): boolean {
    return this.all.some((link) => link.state === state);
  }

  /** Whether no other relay may have a copy of the outbox. */
  areAll(sessions: readonly KeeperSession[]): boolean {
    return this.all.every(({ state, keeper }) => state === 'outdated' || sessions.some((one) => one.keeper === keeper));
  }

  /** New messages do not wait while a spare relay catches up. */
  hurry(): void {
    for (const link of this.#patienceMs.keys()) if (!this.#isNeeded(link)) this.#patienceMs.delete(link);
  }

  close(): void {
    this.#alarm.stop();
    for (const link of this.all) link.close();
  }

  #checkSoon(): void {
    if (this.all.length > 1) this.#alarm.set(this.#port.clock.now() + CHECK_MS);
  }

  #suspendLaggards(): void {
    for (const link of this.all) {
      const patienceMs = this.#patienceMs.get(link) ?? PATIENCE_MS;
      if ((link.session?.silentMs ?? 0) < patienceMs || !this.#besides(link).some(({ isIdle }) => isIdle)) continue;
      this.#patienceMs.set(link, 2 * patienceMs);
      link.suspend();
    }
    if (this.sessions.some(({ isIdle }) => !isIdle)) this.#checkSoon();
  }

  #isNeeded(link: KeeperLink): boolean {
    const others = this.#besides(link).map(({ keeper }) => keeper);
    return this.#events.isNeeded(link.address, others);
  }

  /** The sessions that can stand in for this link's. */
  #besides({ session }: KeeperLink): readonly KeeperSession[] {
    return this.sessions.filter((other) => other !== session && !other.isFull);
  }
}
