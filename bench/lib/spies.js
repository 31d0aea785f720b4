/** Estimators of a message's author, for spies who pool what their own nodes have received, and know the graph. */

/** One node has got the message, as a stem or as a flooded copy with these hops left. Lists are in order of time. */
/** @typedef {{ from: number, to: number, hops: number | 'stem' }} Sighting */

/** The steps of a walk that count, and the likelihood of an author whom no such walk explains. */
const [STEPS, UNEXPLAINED] = [4, 1e-4];

export class Spies {
  /**
   * @param {number[][]} friends @param {boolean[]} isSpy @param {boolean[]} isActive the frequent visitors
   * @param {boolean} mayPublish whether authors toss the coin
   */
  constructor(friends, isSpy, isActive, mayPublish) {
    this.friends = friends;
    this.isSpy = isSpy;
    this.mayPublish = mayPublish;
    this.isSuspect = isActive.map((is, person) => is && !isSpy[person]);
    this.proxies = friends.map((all) => all.filter((friend) => isActive[friend]));
  }

  /** @param {Sighting[]} all */
  pooled(all) {
    return all.filter(({ from, to }) => this.isSpy[to] && !this.isSpy[from]);
  }

  /** One vote, for the first who has passed a spy the stem, or else for the publisher. @param {Sighting[]} seen */
  firstSpy(seen) {
    const first = firstOf(seen)?.from;
    return this.friends.map((_, person) => Number(person === first));
  }

  /**
   * Each person's log-likelihood to have begun a random walk that ends at the first sighting. A forwarder who is no
   * friend of a publisher had no hop left, and so must have been on the walk.
   * @param {Sighting[]} seen
   */
  likelihood(seen) {
    const first = firstOf(seen);
    let chances = this.firstSpy(seen);
    let sums = chances.map((one) => (first?.hops === 'stem' || this.mayPublish ? one : 0));
    for (let step = 0; step < STEPS; step += 1) {
      const next = chances;
      const through = (/** @type {number[]} */ all) =>
        all.reduce((sum, one) => sum + Number(next[one]) / all.length, 0);
      chances = this.proxies.map((all, person) => (this.isSuspect[person] ? through(all) / 2 : 0));
      sums = chances.map((one, person) => one + Number(sums[person]));
    }
    const holders = first?.hops === 1 ? this.#holders(seen) : [];
    // The holder who is furthest from the publisher came first.
    const [earliest] = holders.sort((a, b) => Number(sums[a]) - Number(sums[b]));
    return sums.map((sum, person) => Math.log(UNEXPLAINED + sum + (person === earliest ? 2 : 0)));
  }

  /** @param {Sighting[]} seen */
  #holders(seen) {
    const publishers = new Set(seen.filter(({ hops }) => hops === 1).map(({ from }) => from));
    const near = new Set([...publishers].flatMap((one) => [one, ...(this.friends[one] ?? [])]));
    const far = [...new Set(seen.map(({ from }) => from))].filter((one) => !near.has(one) && this.isSuspect[one]);
    // More of them are the friends of a publisher whom no spy has seen.
    return far.length < STEPS ? far : [];
  }
}

/** The person with the highest sum of scores. @param {number[][]} scores of each linked message, by person */
export function accused(scores) {
  const sums = scores.reduce((all, next) => all.map((sum, person) => sum + Number(next[person])));
  return sums.indexOf(Math.max(...sums));
}

/** @param {Sighting[]} seen */
function firstOf(seen) {
  return seen.find(({ hops }) => hops === 'stem') ?? seen.find(({ hops }) => hops === 1) ?? seen[0];
}
