/**
 * The web page's view model: holds the state that the page displays, and pushes changes to all open pages. It never
 * calls the node. Other classes, such as `GroupObserver`, watch the node and write its changes here.
 */
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import type { GossipConfig } from '../../wrapper/config.ts';
import { upsertRecent } from './recent-messages.ts';
import type {
  PageSnapshot,
  DeliveryView,
  FileView,
  GroupView,
  ActivityEntry,
  HopView,
  PageUpdate,
  ProfileView,
  MessageView,
  PersonView,
  PageListener,
} from './page-protocol.ts';

/** Activity entries retained for a snapshot (our choice: more than anybody scrolls through). */
const MAX_ACTIVITY = 200;
/** Hops retained for a snapshot: ten for each message of a conversation. */
const MAX_HOPS = 2_000;
/** Attachments whose progress is retained for a snapshot (our choice: those of the latest messages). */
const MAX_FILES = 1_000;

/** Delivery states, best first. A person's state is the best one among their devices. */
const STATE_PRIORITY: readonly DeliveryView['state'][] = ['had', 'has', 'here', 'sent', 'waiting', 'away', 'refused'];

/** The fields of the page's state that no update ever changes. */
export type FixedFields = Pick<PageSnapshot, 'app' | 'beyond' | 'canPractise'>;

export class ViewModel {
  readonly #fixed: FixedFields;
  readonly #personOf: (peer: string) => string;
  #me: ProfileView;
  readonly #listeners = new Set<PageListener>();
  readonly #messages = new Map<string, MessageView>();
  readonly #activity = new Map<string, ActivityEntry>();
  readonly #hops = new Map<string, HopView>();
  readonly #files = new Map<string, FileView>();
  #config: GossipConfig = { hops: 1, hear: 'mutuals', tell: 'mutuals', pass: false };
  #people: readonly PersonView[] = [];
  #groups: readonly GroupView[] = [];

  /** @param personOf maps a device to its person's id */
  constructor(
    { me, ...frame }: FixedFields & Pick<PageSnapshot, 'me'>,
    personOf: (peer: string) => string = (peer) => peer,
  ) {
    [this.#me, this.#fixed, this.#personOf] = [me, frame, personOf];
  }

  /** Sends a snapshot, and then every update. @returns a function that unsubscribes */
  read(listener: PageListener): () => void {
    const [messages, happenings, hops] = [
      [...this.#messages.values()].sort((a, b) => a.at - b.at),
      [...this.#activity.values()],
      [...this.#hops.values()],
    ];
    listener({
      is: 'all',
      ...this.#fixed,
      me: this.#me,
      config: this.#config,
      people: this.#people,
      groups: this.#groups,
      messages,
      happenings,
      hops,
      files: [...this.#files.values()],
    });
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  get messages(): ReadonlyMap<string, MessageView> {
    return this.#messages;
  }

  /** Inserts or replaces a message. */
  message(given: MessageView): void {
    // Group messages already refer to people, not devices.
    const message = given.group === undefined ? this.#ofPeople(given) : given;
    if (isSame(this.#messages.get(message.id), message)) return;
    upsertRecent(this.#messages, message);
    this.#emit({ is: 'message', message });
  }

  /** Removes a group message from all open pages, for example because its author deleted it. */
  takenBack(id: string): void {
    if (this.#messages.delete(id)) this.#emit({ is: 'gone', message: id });
  }

  file(file: FileView): void {
    this.#files.set(file.file, file);
    keepNewest(this.#files, MAX_FILES);
    this.#emit({ is: 'file', file });
  }

  /** Records a hop once, since a peer may send the same message without end. */
  hop(given: HopView): void {
    const hop = { ...given, from: this.#personOf(given.from), to: this.#personOf(given.to) };
    if (hop.from === hop.to) return; // A hop between two devices of one person is not shown.
    if (this.#hops.has(hopKey(hop))) return;
    this.#hops.set(hopKey(hop), hop);
    keepNewest(this.#hops, MAX_HOPS);
    this.#emit({ is: 'hop', hop });
  }

  /** Logs an event. A repeat replaces the earlier entry, and increments its count. */
  logActivity(text: string, device?: string, isTrouble = false): void {
    const peer = device && this.#personOf(device);
    const key = `${peer} ${text}`;
    const count = (this.#activity.get(key)?.count ?? 0) + 1;
    const happening = { at: Date.now(), text, isTrouble, count, ...(peer !== undefined && { peer }) };
    this.#activity.delete(key);
    this.#activity.set(key, happening);
    keepNewest(this.#activity, MAX_ACTIVITY);
    this.#emit({ is: 'happening', happening });
  }

  config(config: GossipConfig): void {
    this.#config = config;
    this.#emit({ is: 'config', config });
  }

  me(me: ProfileView): void {
    if (isSame(this.#me, me)) return;
    this.#me = me;
    this.#emit({ is: 'me', me });
  }

  people(people: readonly PersonView[]): void {
    if (isSame(this.#people, people)) return;
    this.#people = people;
    this.#emit({ is: 'people', people });
  }

  groups(groups: readonly GroupView[]): void {
    if (isSame(this.#groups, groups)) return;
    this.#groups = groups;
    this.#emit({ is: 'groups', groups });
  }

  #ofPeople(message: MessageView): MessageView {
    const { from, fates } = message;
    const best = new Map<string, DeliveryView>();
    for (const fate of fates) {
      const peer = this.#personOf(fate.peer);
      const other = best.get(peer);
      if (peer === this.#me.id || (other && STATE_PRIORITY.indexOf(other.state) <= STATE_PRIORITY.indexOf(fate.state)))
        continue;
      best.set(peer, { ...fate, peer });
    }
    return { ...message, fates: [...best.values()], ...(from !== undefined && { from: this.#personOf(from) }) };
  }

  #emit(line: PageUpdate): void {
    for (const listener of this.#listeners) listener(line);
  }
}

export function hopKey({ message, from, to }: HopView): string {
  return `${message} ${from} ${to}`;
}

/** Compares by JSON text, which suffices because each value is built with its keys in the same order. */
function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
