/** Tells the first of `keepers` where to push, whom to ignore, and whether the page is visible. I/O adapter. */
import type { PeerId } from '../../../base/ids.ts';
import { Alarm } from '../../../base/util/alarm.ts';
import { inLastTurn } from '../../../base/util/turn-end.ts';
import {
  MAX_MUTED,
  MUTED_ID_DIGITS,
  PUSH_REGISTER,
  VISIBLE_MS,
  type Muted,
  type PushTarget,
} from '../../keepers/push-wire.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { PushPort } from './push-port.ts';

export type PushRefusal = (typeof REFUSALS)[number];

export interface RegistrarEvents {
  /** {@link PushRegistrar.key} is known, and a new session needs {@link PushRegistrar.register}. */
  connected(): void;
  /** The relay has taken or refused a registration, or its renewal. */
  answered(target: PushTarget, refused: PushRefusal | undefined): void;
}

const RENEWAL_MS: number = (2 * VISIBLE_MS) / 3;
const REFUSALS = ['gone', 'unknown-service', 'bad-form', 'full'] as const;

export class PushRegistrar {
  readonly #port: PushPort;
  readonly #events: RegistrarEvents;
  readonly #renewal: Alarm;
  #relay: KeeperSession | 'outdated' | undefined;
  #target: PushTarget | undefined;
  #muted: Muted = { blocked: [], unheard: [] };
  #isVisible = false;
  /** A visible page has registered before it had shown all messages. */
  #owesSeen = false;

  /** Call {@link review} to begin. */
  constructor(port: PushPort, events: RegistrarEvents) {
    this.#port = port;
    this.#events = events;
    this.#renewal = new Alarm(port.clock, () => void this.#send());
    port.follower = this;
  }

  /** The relay's VAPID key. `null` if it sends no pushes, and `undefined` while it is out of reach. */
  get key(): Uint8Array | null | undefined {
    return this.#relay && (this.#session?.pushKey ?? null);
  }

  /** @param target a subscription for {@link key} */
  register(target: PushTarget): Promise<void> {
    this.#target = target;
    this.#muted = this.#mutedNow();
    return this.#send();
  }

  /** @returns whether the relay has deleted the registration */
  async unregister(): Promise<boolean> {
    this.#target = undefined;
    return this.#session !== undefined && (await this.#session.poke(PUSH_REGISTER, null)) === undefined;
  }

  setVisible(isVisible: boolean): void {
    if (isVisible === this.#isVisible) return;
    this.#isVisible = isVisible;
    inLastTurn(() => void this.#send(true));
  }

  review(): void {
    const { all, sessions } = this.#port.links;
    const [first] = all;
    const relay = first?.state === 'outdated' ? first.state : sessions.find(({ keeper }) => keeper === first?.keeper);
    if (relay !== this.#relay) {
      this.#relay = relay;
      this.#target = undefined;
      if (relay !== undefined) this.#events.connected();
    } else if (this.#owesSeen && this.#hasShownAll) void this.#send();
  }

  trustChanged(): void {
    if (this.#target === undefined) return;
    const before = this.#muted;
    this.#muted = this.#mutedNow();
    if (JSON.stringify(before) !== JSON.stringify(this.#muted)) void this.#send();
  }

  leave(): void {
    this.setVisible(false);
    this.#renewal.stop();
    this.#relay = undefined;
    delete this.#port.follower;
  }

  /** A page that runs no app reads no message. */
  get #hasShownAll(): boolean {
    return !this.#port.isReading() && this.#port.hears().length > 0;
  }

  get #session(): KeeperSession | undefined {
    return this.#relay === 'outdated' ? undefined : this.#relay;
  }

  async #send(wasVisible = this.#isVisible): Promise<void> {
    const target = this.#target;
    const isVisible = this.#isVisible;
    this.#renewal.clear();
    if (target === undefined || this.#session === undefined) return;
    const hasSeen = wasVisible && this.#hasShownAll;
    this.#owesSeen = isVisible && !hasSeen;
    const renewalMs = this.#port.clock.now() + RENEWAL_MS;
    const refused = await this.#session.poke(PUSH_REGISTER, { target, isVisible, hasSeen, ...this.#muted });
    if (target !== this.#target) return;
    const refusal = REFUSALS.find((one) => one === refused);
    // Any other refusal passes, as when the relay's database is away.
    const isAnswer = refusal === refused;
    if (this.#isVisible || !isAnswer) this.#renewal.set(renewalMs);
    if (isAnswer) this.#events.answered(target, refusal);
  }

  #mutedNow(): Muted {
    const { trust, audiences, records } = this.#port;
    const contacts = [...records.contacts.all.keys()];
    const blocked = new Set([
      ...contacts.filter((peer) => audiences.isShutOut(peer)),
      ...(trust.listed?.('blocked') ?? []),
    ]);
    const hears = this.#port.hears();
    const unheard = contacts.filter((peer) => !blocked.has(peer) && !hears.some((hear) => audiences.hears(hear, peer)));
    if (Math.max(blocked.size, unheard.length) > MAX_MUTED) this.#port.evicted('muted-devices');
    return { blocked: startsOf([...blocked]), unheard: hears.length === 0 ? this.#muted.unheard : startsOf(unheard) };
  }
}

function startsOf(peers: readonly PeerId[]): readonly string[] {
  return peers.slice(-MAX_MUTED).map((peer) => peer.slice(0, MUTED_ID_DIGITS));
}
