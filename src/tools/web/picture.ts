/** The latest of everything that a page shows, and the pages that look at it. Knows nothing of nodes. */
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import { keepLatest } from './latest.ts';
import type { All, Fate, FileView, GroupView, Happening, Hop, Line, Me, Message, Person, Reader } from './lines.ts';

/** Events for a page that opens now (our choice: more than anybody scrolls through). */
const MAX_HAPPENINGS = 200;
/** Ten for each message that it gets. */
const MAX_HOPS = 2_000;
/** Files whose progress a page gets (our choice: those of the latest messages). */
const MAX_FILES = 1_000;

/** A person has a message if one of the devices has it. */
const BEST: readonly Fate['state'][] = ['had', 'has', 'here', 'sent', 'waiting', 'away', 'refused'];

/** What never changes. */
export type Frame = Pick<All, 'app' | 'beyond' | 'canPractise'>;

export class Picture {
  readonly #frame: Frame;
  readonly #personOf: (peer: string) => string;
  #me: Me;
  readonly #readers = new Set<Reader>();
  readonly #messages = new Map<string, Message>();
  readonly #happenings = new Map<string, Happening>();
  readonly #hops = new Map<string, Hop>();
  readonly #files = new Map<string, FileView>();
  #config: GossipConfig = { hops: 1, hear: 'mutuals', tell: 'mutuals', pass: false };
  #people: readonly Person[] = [];
  #groups: readonly GroupView[] = [];

  /** @param personOf one id for all devices of somebody */
  constructor({ me, ...frame }: Frame & Pick<All, 'me'>, personOf: (peer: string) => string = (peer) => peer) {
    [this.#me, this.#frame, this.#personOf] = [me, frame, personOf];
  }

  /** Everything now, then each change. @returns ends it */
  read(reader: Reader): () => void {
    const [messages, happenings, hops] = [
      [...this.#messages.values()].sort((a, b) => a.at - b.at),
      [...this.#happenings.values()],
      [...this.#hops.values()],
    ];
    reader({
      is: 'all',
      ...this.#frame,
      me: this.#me,
      config: this.#config,
      people: this.#people,
      groups: this.#groups,
      messages,
      happenings,
      hops,
      files: [...this.#files.values()],
    });
    this.#readers.add(reader);
    return () => void this.#readers.delete(reader);
  }

  get messages(): ReadonlyMap<string, Message> {
    return this.#messages;
  }

  /** Adds a message, or replaces what we knew of it. */
  message(given: Message): void {
    // Groups name people, and not devices.
    const message = given.group === undefined ? this.#ofPeople(given) : given;
    if (isSame(this.#messages.get(message.id), message)) return;
    keepLatest(this.#messages, message);
    this.#tell({ is: 'message', message });
  }

  /** It is no longer there. */
  takenBack(id: string): void {
    if (this.#messages.delete(id)) this.#tell({ is: 'gone', message: id });
  }

  file(file: FileView): void {
    this.#files.set(file.file, file);
    keepNewest(this.#files, MAX_FILES);
    this.#tell({ is: 'file', file });
  }

  /** Each one counts once: a friend may send the same message without end. */
  hop(given: Hop): void {
    const hop = { ...given, from: this.#personOf(given.from), to: this.#personOf(given.to) };
    if (hop.from === hop.to) return; // Between devices of ours.
    if (this.#hops.has(nameOfHop(hop))) return;
    this.#hops.set(nameOfHop(hop), hop);
    keepNewest(this.#hops, MAX_HOPS);
    this.#tell({ is: 'hop', hop });
  }

  /** The same again replaces the one before, and counts. */
  happened(text: string, device?: string, isTrouble = false): void {
    const peer = device && this.#personOf(device);
    const key = `${peer} ${text}`;
    const count = (this.#happenings.get(key)?.count ?? 0) + 1;
    const happening = { at: Date.now(), text, isTrouble, count, ...(peer !== undefined && { peer }) };
    this.#happenings.delete(key);
    this.#happenings.set(key, happening);
    keepNewest(this.#happenings, MAX_HAPPENINGS);
    this.#tell({ is: 'happening', happening });
  }

  config(config: GossipConfig): void {
    this.#config = config;
    this.#tell({ is: 'config', config });
  }

  me(me: Me): void {
    if (isSame(this.#me, me)) return;
    this.#me = me;
    this.#tell({ is: 'me', me });
  }

  people(people: readonly Person[]): void {
    if (isSame(this.#people, people)) return;
    this.#people = people;
    this.#tell({ is: 'people', people });
  }

  groups(groups: readonly GroupView[]): void {
    if (isSame(this.#groups, groups)) return;
    this.#groups = groups;
    this.#tell({ is: 'groups', groups });
  }

  #ofPeople(message: Message): Message {
    const { from, fates } = message;
    const best = new Map<string, Fate>();
    for (const fate of fates) {
      const peer = this.#personOf(fate.peer);
      const other = best.get(peer);
      if (peer === this.#me.id || (other && BEST.indexOf(other.state) <= BEST.indexOf(fate.state))) continue;
      best.set(peer, { ...fate, peer });
    }
    return { ...message, fates: [...best.values()], ...(from !== undefined && { from: this.#personOf(from) }) };
  }

  #tell(line: Line): void {
    for (const reader of this.#readers) reader(line);
  }
}

export function nameOfHop({ message, from, to }: Hop): string {
  return `${message} ${from} ${to}`;
}

/** All of it is JSON, made in the same way each time. */
function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
