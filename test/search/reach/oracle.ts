/** Who can reach whom, by the manual. It reads the plan and what the steps did, and imports nothing from `src`. */
import type { HostPlan, Plan } from './plan.ts';

interface AnyParty {
  readonly plan: HostPlan;
  readonly isOn: boolean;
  readonly isOpen: boolean;
  readonly moves: number;
}

export class Oracle<Party extends AnyParty> {
  readonly #parties: readonly Party[];
  /** By `<topic> <a> <b>`: the moves that b had made when a last had to reach it. */
  readonly #known = new Map<string, number>();
  readonly #friends: [Party, Party][] = [];

  constructor(parties: readonly Party[]) {
    this.#parties = parties;
  }

  /** The members that must get a message of `author`. */
  audience(topic: string, author: Party): readonly Party[] {
    const members = this.#parties.filter(({ isOpen, plan }) => isOpen && topic in plan.topics);
    const reached = new Set([author]);
    for (const from of reached)
      if (from === author ? from.plan.topics[topic] !== 'hear' : from.plan.topics[topic] === 'both')
        for (const to of members)
          if (to.plan.topics[topic] !== 'tell' && (this.#finds(topic, from, to) || this.#finds(topic, to, from)))
            reached.add(to);
    return [...reached].slice(1);
  }

  /**
   * "The overlay outlives its first members, since each node remembers its neighbours, and some of the other members."
   * Any sample serves if all members can dial each other.
   */
  remember(
    topic: string,
    members: readonly Party[],
    areNeighbours: (a: Party, b: Party) => boolean = () => true,
  ): void {
    const isMesh = members.every(({ plan }) => plan.kind === 'public' || plan.kind === 'lan');
    for (const a of members)
      for (const b of members) {
        const key = `${topic} ${a.plan.name} ${b.plan.name}`;
        if (isMesh || areNeighbours(a, b)) this.#known.set(key, b.moves);
      }
  }

  befriend(a: Party, b: Party): void {
    this.#friends.push([a, b]);
    this.remember('friends', [a, b]);
  }

  /** The pairs of friends that must exchange messages. */
  get friends(): readonly (readonly [Party, Party])[] {
    const finds = (a: Party, b: Party): boolean =>
      this.#viaRelay(b) || (this.#remembers('friends', a, b) && dials(a, b));
    return this.#friends.filter(([a, b]) => a.isOn && b.isOn && (finds(a, b) || finds(b, a)));
  }

  canInvite(host: Party, guest: Party): boolean {
    const isNew = !this.#friends.some((pair) => pair.includes(host) && pair.includes(guest));
    const areOn = [host, guest].every((party) => party.isOn);
    return host !== guest && areOn && isNew && (dials(guest, host) || this.#viaRelay(host));
  }

  /** Whether a member can dial another, whose address record it has. */
  canDial(a: Party, b: Party): boolean {
    const hasRelay = this.#named(b).some((one) => one.plan.server === 'relay' || this.#relaysForAll(one));
    return hasRelay || (dials(a, b) && ['public', 'lan'].includes(b.plan.kind));
  }

  /** A node with `relay: 'anybody'` serves "about 25 users in large topics". Callers take its circuits, too. */
  #relaysForAll(server: Party): boolean {
    const users = this.#parties.filter(({ isOn, plan }) => isOn && plan.server === undefined);
    return server.plan.relaysForAnybody === true && users.length <= 25;
  }

  /** Whether a names b, remembers b, or is introduced to b by a common bootstrap node, and can then dial b. */
  #finds(topic: string, a: Party, b: Party): boolean {
    if (a.plan.bootstrap.includes(b.plan.name)) return true;
    const common = this.#named(a).filter((one) => this.#named(b).includes(one));
    // "A relay does not introduce two one-way nodes to each other."
    const hasMember = [a, b].some(({ plan }) => plan.topics[topic] === 'both');
    if (hasMember && common.some(({ plan }) => plan.server === 'relay')) return true;
    // Strangers are not dialled at home addresses. Members that only hear or only tell are passed on by nobody.
    const mayDial = dials(a, b) && ['public', 'lan'].includes(b.plan.kind);
    return mayDial && b.plan.topics[topic] === 'both' && (common.length > 0 || this.#remembers(topic, a, b));
  }

  #remembers(topic: string, a: Party, b: Party): boolean {
    return this.#known.get(`${topic} ${a.plan.name} ${b.plan.name}`) === b.moves;
  }

  #named({ plan }: Party): readonly Party[] {
    return this.#parties.filter((one) => one.isOn && one.plan.server && plan.bootstrap.includes(one.plan.name));
  }

  /** "One reachable peer is enough: it relays for its friends." So does the relay that an app names. */
  #viaRelay(party: Party): boolean {
    const isFriend = (one: Party): boolean => this.#friends.some((pair) => pair.includes(one) && pair.includes(party));
    return (
      this.#named(party).some(({ plan }) => plan.server === 'relay') ||
      this.#parties.some((one) => one !== party && one.isOn && one.plan.server === 'node' && isFriend(one))
    );
  }
}

function dials({ plan: from }: AnyParty, { plan: to }: AnyParty): boolean {
  return to.kind === 'public' || (to.kind !== 'page' && to.site === from.site);
}

/** "A stranger cannot make your node dial a private address", unless its options name one in that range. */
export function mayDial({ setUp }: Plan, from: HostPlan, ip: string): boolean {
  const isPrivate = /^(127|172|192\.168)\./.test(ip);
  return !isPrivate || setUp === 'friends' || (from.kind === 'lan' && ip.startsWith('172.'));
}

/**
 * "A node tells its private addresses only to its friends, and to peers whose link is itself private." Loopback is
 * left out, since it names no host.
 */
export function forbiddenIpsIn(plan: Plan, reader: HostPlan, plaintext: string): readonly string[] {
  return plaintext.match(/(?<=ws:\/\/)(172|192)\.[\d.]+(?=:)/g)?.filter((ip) => !mayDial(plan, reader, ip)) ?? [];
}
