/**
 * Searches the local network for people to befriend, for `hearsay pals nearby`. The command polls every second, and the
 * search keeps running between its requests.
 */
import { firstValueFrom, type Subscription } from 'rxjs';
import { HearsayError } from '../../base/errors.ts';
import type { GossipNode } from '../../node/api/gossip-node.ts';
import type { Greeted, NearbyPerson } from '../../network/nearby/nearby-types.ts';

export class NearbyPeopleSearch {
  readonly #node: GossipNode;
  /** The people with whom the user has begun to pair during this search of the local network, by peer id. */
  readonly #greeted = new Map<string, Greeted>();
  /** The subscription that sustains the search between two requests. */
  #search: Subscription | undefined;

  constructor(node: GossipNode) {
    this.#node = node;
  }

  /** Lists the people found so far in the local network, and starts searching it unless a search is running. */
  people(): Promise<readonly NearbyPerson[]> {
    if (this.#search?.closed !== false) {
      this.#search = this.#node.nearby$.subscribe({ error: () => undefined });
      this.#search.add(() => this.#greeted.clear());
    }
    return firstValueFrom(this.#node.nearby$);
  }

  async greet(id: string): Promise<Greeted> {
    const person = (await this.people()).find((each) => each.id === id);
    const greeted = await (person ?? gone(id)).greet();
    this.#greeted.set(greeted.peer, greeted);
    return greeted;
  }

  async accept(peer: string): Promise<void> {
    await (this.#greeted.get(peer) ?? gone(peer)).accept();
    this.#search?.unsubscribe();
  }
}

function gone(value: string): never {
  throw new HearsayError('HEARSAY_UNREACHABLE', {
    field: 'person',
    message: 'This person does not look for people any more.',
    value,
  });
}
