/** Maps the device that signed a message to the person whom the app sees as its sender. */
import type { PeerId } from '../../base/ids.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import type { Message } from '../group-types.ts';
import type { Entry } from '../messages/message-log.ts';

type Sender = Message['from'];
type Position = Pick<Entry, 'author' | 'number'>;

export class SenderResolver {
  /**
   * The sender to show for the user's own messages while this device is not yet admitted to the group. Its `id` is that
   * of this device.
   */
  readonly self: Sender;
  #people: ReadonlyMap<PeerId, KnownPerson> = new Map();
  #muted: ReadonlySet<PeerId> = new Set();
  /**
   * The senders who are not muted, by device. All messages from one person's devices share one `Sender` object, which
   * saves memory.
   */
  readonly #byDevice = new Map<PeerId, Sender>();

  constructor(our: PeerId, name: string) {
    this.self = { id: our, name, me: true };
  }

  /**
   * Updates the data from which the sender of each message is looked up: the list of the group's people with their
   * devices, and the ids of the people whom the user has muted. Passing `undefined` for either leaves it unchanged.
   */
  update(people: readonly KnownPerson[] | undefined, muted: ReadonlySet<PeerId> = this.#muted): void {
    if (people !== undefined)
      this.#people = new Map(people.flatMap((person) => person.devices.map((device) => [device, person])));
    this.#muted = muted;
    this.#byDevice.clear();
    for (const { id, name, devices } of new Set(this.#people.values())) {
      if (muted.has(id)) continue;
      const sender = { id, name, me: devices.includes(this.self.id) };
      for (const device of devices) this.#byDevice.set(device, sender);
    }
  }

  /**
   * The sender to show for a device's messages. `undefined` for an unknown device, and for a device of a muted person.
   */
  get(device: PeerId): Sender | undefined {
    return this.#byDevice.get(device);
  }

  personOf(device: PeerId): KnownPerson | undefined {
    return this.#people.get(device);
  }

  /**
   * Whether one person wrote both entries: their devices belong to the same person now, or did when they wrote them. So
   * edits stay valid, and duplicates stay hidden, after a device was removed and admitted again as another person.
   */
  isSamePerson(one: Position, other: Position): boolean {
    const person = this.#people.get(one.author);
    return person?.devices.includes(other.author) === true || this.#ownerOf(one) === this.#ownerOf(other);
  }

  /** The person who owned the device when it wrote the entry. */
  #ownerOf({ author, number }: Position): PeerId {
    const person = this.#people.get(author);
    const former = person?.reassigned?.find(({ device }) => device === author)?.former;
    return former !== undefined && number <= former.upTo ? former.person : (person?.id ?? author);
  }
}
