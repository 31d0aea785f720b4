/**
 * Draws proxies among present and absent friends, for one survey of the outbox. Those who are online do not come first,
 * since a friend who always is would then get every rumor. Nor does a friend gain by having many devices. Sans-I/O.
 */
import type { PeerId } from '../../base/ids.ts';
import type { GossipContext } from './gossip-context.ts';

const DAY_MS = 86_400_000;
/** The draw is among those who were there within a day, or else within a week, or else among all (our choice). */
const RECENT_MS = [DAY_MS, 7 * DAY_MS, Infinity];
const ONLINE = Infinity;

interface Candidate {
  readonly person: PeerId;
  readonly device: PeerId;
  readonly seenMs: number;
}

export class ProxyDraw<Body> {
  readonly #context: GossipContext<Body>;
  readonly #online: readonly PeerId[];
  /** The device of each person that was there last. */
  readonly #candidates: readonly Candidate[];

  /** @param uploads when each pal whose mailbox takes stems has last uploaded */
  constructor(context: GossipContext<Body>, online: readonly PeerId[], uploads: ReadonlyMap<PeerId, number>) {
    const { tell, hear } = context.config;
    const peers = context.peers.latest;
    // This node learns of the publication from its proxy, and so must hear it.
    const isUsable = (peer: PeerId): boolean =>
      !peers.isOwn(peer) && peers.isPal('mutuals', peer) && peers.mayTell(tell, peer) && peers.mayHear(hear, peer);
    const present = online.map((device) => [device, ONLINE] as const);
    const friends = [...uploads, ...present].filter(([device]) => isUsable(device));
    const byPerson = new Map<PeerId, Candidate>();
    for (const [device, seenMs] of friends.length > 0 ? friends : present) {
      const person = peers.personOf(device);
      if (seenMs >= (byPerson.get(person)?.seenMs ?? 0)) byPerson.set(person, { person, device, seenMs });
    }
    this.#context = context;
    this.#online = online;
    this.#candidates = [...byPerson.values()];
  }

  get isEmpty(): boolean {
    return this.#candidates.length === 0;
  }

  isOnline(device: PeerId): boolean {
    return this.#online.includes(device);
  }

  /** Draws a proxy who owns none of these devices. It takes the owner of `preferred` if it can. */
  except(devices: readonly PeerId[], preferred?: PeerId): PeerId | undefined {
    const { peers, nowMs, random } = this.#context;
    const excluded = new Set(devices.map((device) => peers.personOf(device)));
    const open = this.#candidates.filter(({ person }) => !excluded.has(person));
    const fixed = preferred && open.find(({ person }) => person === peers.personOf(preferred));
    if (fixed !== undefined) return fixed.device;
    for (const spanMs of RECENT_MS) {
      const recent = open.filter(({ seenMs }) => seenMs >= nowMs - spanMs);
      if (recent.length > 0) return recent[random.below(recent.length)]?.device;
    }
    return undefined;
  }
}
