/** The latest of everything that a page shows, and the pages that look at it. Knows nothing of nodes. */
import { keepNewest } from '../../base/util/keep-newest.ts';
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

/** Events for a page that opens now (our choice: more than anybody scrolls through). */
const MAX_ACTIVITY = 200;
/** Ten for each message that it gets. */
const MAX_HOPS = 2_000;
/** Files whose progress a page gets (our choice: those of the latest messages). */
const MAX_FILES = 1_000;

/** A person has a message if one of the devices has it. */
const STATE_PRIORITY: readonly DeliveryView['state'][] = ['had', 'has', 'here', 'sent', 'waiting', 'away', 'refused'];

/** What never changes. */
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

  /** @param personOf one id for all devices of somebody */
  constructor(
    { me, ...frame }: FixedFields & Pick<PageSnapshot, 'me'>,
    personOf: (peer: string) => string = (peer) => peer,
  ) {
    [this.#me, this.#fixed, this.#personOf] = [me, frame, personOf];
  }

  /** Everything now, then each change. @returns ends it */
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

  /** Adds a message, or replaces what we knew of it. */
  message(given: MessageView): void {
    // Groups name people, and not devices.
    const message = given.group === undefined ? this.#ofPeople(given) : given;
    if (isSame(this.#messages.get(message.id), message)) return;
    upsertRecent(this.#messages, message);
    this.#emit({ is: 'message', message });
  }

  /** It is no longer there. */
  takenBack(id: string): void {
    if (this.#messages.delete(id)) this.#emit({ is: 'gone', message: id });
  }

  file(file: FileView): void {
    this.#files.set(file.file, file);
    keepNewest(this.#files, MAX_FILES);
    this.#emit({ is: 'file', file });
  }

  /** Each one counts once: a friend may send the same message without end. */
  hop(given: HopView): void {
    const hop = { ...given, from: this.#personOf(given.from), to: this.#personOf(given.to) };
    if (hop.from === hop.to) return; // Between devices of ours.
    if (this.#hops.has(hopKey(hop))) return;
    this.#hops.set(hopKey(hop), hop);
    keepNewest(this.#hops, MAX_HOPS);
    this.#emit({ is: 'hop', hop });
  }

  /** The same again replaces the one before, and counts. */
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

/** All of it is JSON, made in the same way each time. */
function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
