/**
 * Asks the relays to ring devices (docs/protocol/push.md). Only a device knows which relay has its registration, so
 * each relay is asked, once it has the message. The requests are saved until then. I/O adapter.
 */
import type { Clock } from '../../../base/clock.ts';
import type { PeerId } from '../../../base/ids.ts';
import type { EvictedCode } from '../outbox-losses.ts';
import { MAX_FOLLOWED } from '../../keepers/outbox-wire.ts';
import { MAX_RUNG, PUSH_RING } from '../../keepers/push-wire.ts';
import type { Audiences } from '../apps/audiences.ts';
import { contextOf, kindIn } from '../format/outbox-keys.ts';
import type { KeeperLink } from '../relays/keeper-link.ts';
import type { KeeperSession } from '../relays/keeper-session.ts';
import type { OutboxRecords, WaitingRing } from '../saved/outbox-records.ts';

export interface RingsPort {
  readonly records: OutboxRecords;
  readonly audiences: Audiences;
  readonly clock: Clock;
  evicted(code: EvictedCode): void;
  links(): readonly KeeperLink[];
  requestRound(): void;
}

/** The most own rumors that wait for the outbox to take them, and will then ring (our choice). */
export const MAX_NOTICES = 1_024;
const NOTHING = 'nothing';
const INTRODUCTION = 'introduction';

export class Rings {
  readonly #port: RingsPort;

  constructor(port: RingsPort) {
    this.#port = port;
  }

  /** Notes that an own rumor rings its readers. @param id the first half, in hex */
  notice(id: string): void {
    const { notices } = this.#port.records;
    notices.set(id, this.#port.clock.now());
    if (notices.all.size <= MAX_NOTICES) return;
    const [oldest] = [...notices.all].reduce((first, next) => (Number(next[1]) < Number(first[1]) ? next : first));
    notices.delete(oldest);
    this.#port.evicted('notifications');
  }

  /** Rings a device whose message has arrived, or waits in its mailbox. @param keeper the only relay to ask */
  now(peer: PeerId, keeper?: PeerId): void {
    this.#add([peer], NOTHING, 0, keeper);
    this.#port.records.write();
    this.#port.requestRound();
  }

  /** Call it while the peer's introduction is due. */
  afterIntroduction(peer: PeerId): void {
    this.#add([peer], INTRODUCTION, 0);
  }

  /** Call it during a round, once the chain has the message. */
  afterChain(context: string, peers: readonly PeerId[]): void {
    this.#add(peers, context, this.#port.records.chain(context).head.revision);
  }

  async send(): Promise<'done' | 'failed'> {
    const { rings } = this.#port.records;
    if (rings.all.size === 0) return 'done';
    const links = this.#port.links().filter(mayPush);
    for (const [key, ring] of rings.all) if (links.every(({ address }) => address !== ring.address)) rings.delete(key);
    const results = await Promise.all(
      links.flatMap(({ address, session }) => (session ? this.#sendTo(session, address) : [])),
    );
    this.#port.records.write();
    return results.includes(false) ? 'failed' : 'done';
  }

  #add(peers: readonly PeerId[], awaits: string, revision: number, keeper?: PeerId): void {
    const { rings } = this.#port.records;
    for (const link of peers.length === 0 ? [] : this.#port.links().filter(mayPush)) {
      if (keeper !== undefined && link.keeper !== keeper) continue;
      const key = `${awaits} ${link.address}`;
      const to = [...new Set([...(rings.all.get(key)?.to ?? []), ...peers])].slice(-MAX_FOLLOWED);
      rings.set(key, { address: link.address, awaits, revision, to });
    }
  }

  /** A second request for one device would cause a second push, after the relay's pause. */
  async #sendTo(session: KeeperSession, address: string): Promise<boolean> {
    const { rings } = this.#port.records;
    const waiting = [...rings.all].filter(([, ring]) => ring.address === address);
    const ready = waiting.map(([key, ring]) => ({ key, ring, to: this.#readyIn(ring, session.keeper) }));
    const wanted = (isRumor: boolean): ReadonlySet<PeerId> =>
      new Set(ready.flatMap(({ ring, to }) => (isForRumors(ring) === isRumor ? this.#entitled(ring, to) : [])));
    const addressed = wanted(false);
    const readers = [...wanted(true)].filter((peer) => !addressed.has(peer));
    if (!(await request(session, [...addressed], false)) || !(await request(session, readers, true))) return false;
    for (const { key, ring, to } of ready.filter((one) => one.to.length > 0)) {
      const current = rings.all.get(key) ?? ring;
      const done = new Set(to);
      const left = current.to.filter((peer) => !done.has(peer));
      if (left.length === 0) rings.delete(key);
      else rings.set(key, { ...current, to: left });
    }
    return true;
  }

  #readyIn({ awaits, revision, to }: WaitingRing, keeper: PeerId): readonly PeerId[] {
    const { contacts, chains } = this.#port.records;
    if (awaits === INTRODUCTION) return to.filter((peer) => !contacts.of(peer).isDue);
    return chains.get(awaits)?.isAt(keeper, revision) === false ? [] : to;
  }

  /** A peer may have been blocked, or barred from the chain, since the message was written. */
  #entitled(ring: WaitingRing, peers: readonly PeerId[]): readonly PeerId[] {
    const { records, audiences } = this.#port;
    const tell = [...records.apps].find(([topic]) => contextOf('rumors', topic) === ring.awaits)?.[1].tell;
    const admitted = tell && audiences.admittedBy(tell);
    return peers.filter(
      (peer) => !audiences.isOwn(peer) && !audiences.isShutOut(peer) && admitted?.has(peer) !== false,
    );
  }
}

function isForRumors({ awaits }: WaitingRing): boolean {
  return awaits !== NOTHING && awaits !== INTRODUCTION && kindIn(awaits) === 'rumors';
}

/** Of two links to one relay, only one has a session. */
function mayPush({ state, session }: KeeperLink): boolean {
  return state === 'connecting' || state === 'away' || session?.pushKey !== undefined;
}

async function request(session: KeeperSession, peers: readonly PeerId[], isRumor: boolean): Promise<boolean> {
  for (let at = 0; at < peers.length; at += MAX_RUNG)
    if ((await session.poke(PUSH_RING, { to: peers.slice(at, at + MAX_RUNG), isRumor })) !== undefined) return false;
  return true;
}
