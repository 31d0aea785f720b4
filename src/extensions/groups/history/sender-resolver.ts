/** Maps the device that signed a message to the person whom the app sees as its sender. */
import type { PeerId } from '../../../base/ids.ts';
import type { KnownPerson } from '../core/group-update-types.ts';
import type { Message } from '../group-types.ts';
import type { Entry } from '../messages/message-log.ts';

type Sender = Message['from'];
type Position = Pick<Entry, 'author' | 'number'>;

export class SenderResolver {
  /** This device's user, for messages written before this device was admitted. Its `id` is that of this device. */
  readonly self: Sender;
  #people: ReadonlyMap<PeerId, KnownPerson> = new Map();
  #muted: ReadonlySet<PeerId> = new Set();
  /** The senders who are not muted, by device. A person's devices share one object, so 10,000 messages need few. */
  readonly #byDevice = new Map<PeerId, Sender>();

  constructor(our: PeerId, name: string) {
    this.self = { id: our, name, me: true };
  }

  /** Replaces the known people, the muted ones, or both. An `undefined` argument leaves its part unchanged. */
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

  /** @returns `undefined` for an unknown device, and for a device of a muted person */
  get(device: PeerId): Sender | undefined {
    return this.#byDevice.get(device);
  }

  personOf(device: PeerId): KnownPerson | undefined {
    return this.#people.get(device);
  }

  /**
   * Whether one person wrote both entries, by their devices now or at the time. So edits and copies survive a device's
   * readmission as another person.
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
