/**
 * Gives the outbox the records that a backup lacks: the user's items, and their conversations. Under `pass` it gives
 * none, since friends and the relay see when an outbox grows, and would know an author by that. Sans-I/O.
 */
import type { BackupRecord, BackupSource } from '../../../base/backup-records.ts';
import type { PeerId } from '../../../base/ids.ts';
import { tagOf, type Tags } from '../format/backup-format.ts';
import type { DeviceSync } from './device-sync.ts';
import type { ItemContext } from './item-context.ts';

const HEADER = 'header';
const TABLES = { secret: 'secrets', thread: 'threads', letter: 'letters' } as const;
const TYPES = ['secret', 'thread', 'letter'] as const;
/** Beyond this many changes that the outbox has not taken, it compares all subjects (our choice). */
const MAX_CHANGES = 1_024;

export class BackupFeed implements BackupSource {
  readonly #context: ItemContext;
  readonly #sync: DeviceSync;
  #changed: Set<string> | undefined;
  #wasDiscreet = false;

  constructor(context: ItemContext, sync: DeviceSync) {
    this.#context = context;
    this.#sync = sync;
    for (const type of TYPES) context[TABLES[type]].follow((address) => this.#note(`${type} ${address}`));
    context.entries.follow((address) => context.secrets.has(address) && this.#note(`secret ${address}`));
    context.standings.follow(() => this.#note(HEADER));
  }

  get hasChanges(): boolean {
    return this.#changed?.size !== 0 || this.#wasDiscreet !== this.#context.isDiscreet;
  }

  /** Keys come first, in case not all fit. */
  subjects(): readonly string[] {
    const of = (type: keyof typeof TABLES): readonly string[] =>
      [...this.#context[TABLES[type]].all()].map(([address]) => `${type} ${address}`);
    return [HEADER, ...TYPES.flatMap(of)];
  }

  takeChanges(): readonly string[] | undefined {
    const { isDiscreet } = this.#context;
    const changed = this.#wasDiscreet === isDiscreet ? this.#changed : undefined;
    this.#changed = new Set();
    this.#wasDiscreet = isDiscreet;
    return changed && [...changed];
  }

  recordOf(subject: string): BackupRecord | undefined {
    const { isDiscreet, letters, routes, peers } = this.#context;
    if (isDiscreet) return subject === HEADER ? { data: { isDiscreet } } : undefined;
    if (subject === HEADER) return { data: { admitted: this.#tagsOf(peers.admitted()) } };
    const [type, address] = subject.split(' ') as [keyof typeof TABLES, string];
    const [shared] = this.#sync.recordAt(type, address);
    if (shared === undefined) return undefined;
    if (type === 'secret') return this.#withVersion(shared, address);
    const route = letters.get(address)?.isMine === true ? routes.get(address) : undefined;
    const copy = route?.shedTo === undefined ? { sealed: route?.bytes } : { isShed: true };
    return { data: { ...shared, ...copy } };
  }

  #withVersion(shared: object, address: string): BackupRecord {
    const { entries, bodies } = this.#context;
    const entry = entries.get(address);
    if (entry === undefined) return { data: shared };
    const { head, reach, narrowedTo = reach, current, told } = entry;
    const bytes = current?.replacedAt === undefined ? bodies.get(address) : undefined;
    const rumor = bytes && current && { id: current.id, bytes, untilMs: current.expires };
    return {
      data: { ...shared, head, reach: narrowedTo, told: told && this.#tagsOf(told), expires: rumor?.untilMs },
      rumor,
    };
  }

  #tagsOf(devices: readonly PeerId[]): Tags {
    const { peers } = this.#context;
    const friends = devices.filter((device) => !peers.isOwn(device) && peers.isFriendsDevice(device, device));
    return [...new Set(friends.map((device) => tagOf(peers.personOf(device))))].sort();
  }

  #note(subject: string): void {
    if ((this.#changed?.add(subject).size ?? 0) > MAX_CHANGES) this.#changed = undefined;
  }
}
