/**
 * Mirrors one gossip app's messages, their transmissions over links and their delivery state at each peer into the web
 * page's view model.
 */
import { Subscription, type Observable } from 'rxjs';
import type { Rumor } from '../../base/agent.ts';
import type { Trace } from '../../base/delivery-trace-types.ts';
import { keepNewest } from '../../base/util/fifo-eviction.ts';
import { liveOf } from '../../node/handles/received-readers.ts';
import type { GossipApp } from '../../full/app-types.ts';
import type { PeerId } from '../../base/ids.ts';
import type { SavedGossipMessages } from './saved-gossip-messages.ts';
import type { HopView, MessageView } from './page-protocol.ts';
import { hopKey, type ViewModel } from './view-model.ts';
import { textOf } from './text-of.ts';

/**
 * The members of a running `withGossip` app that the web page needs in order to show it. The type fits any such app,
 * whichever message types (marks) it declares.
 * @beta
 */
export type ShownApp = Pick<GossipApp, 'name' | 'poke' | 'config$' | 'events$' | 'trace$'> & {
  /** Returns the `Explanation` of a message, or `undefined`. */
  explain(id: string): ReturnType<GossipApp['explain']>;
  /** This and `received$` are those of a {@link GossipApp} with any marks. */
  readonly published$: Observable<Rumor>;
  readonly received$: Observable<Rumor>;
};

/** The minimum interval between refreshes of a message's delivery states, since its trace events come in bursts. */
const THROTTLE_MS = 80;
/** The most hops buffered for messages not yet in the view model (our choice: more than one message's fan-out). */
const MAX_EARLY = 1_000;
/** The number of recent messages whose delivery states are refreshed when pals, links or the config change. */
const RECENT = 20;

export class GossipAppObserver {
  readonly #our: PeerId;
  readonly #app: ShownApp;
  readonly #model: ViewModel;
  readonly #subscription = new Subscription();
  /** Hops of messages that are not in the view model yet. Some of those messages never arrive. */
  readonly #early = new Map<string, HopView>();
  readonly #changed = new Set<string>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #archive: SavedGossipMessages | undefined;

  /** @param seesAll whether another source reports every hop to the view model, as the demo does */
  constructor(our: PeerId, app: ShownApp, model: ViewModel, seesAll: boolean) {
    [this.#our, this.#app, this.#model] = [our, app, model];
    const all = this.#subscription;
    all.add(app.config$.subscribe((config) => model.config(config)));
    all.add(app.trace$.subscribe((trace) => this.#traced(trace, seesAll)));
    all.add(app.published$.subscribe((rumor) => this.#message(rumor, true)));
    all.add(liveOf(app.received$).subscribe((rumor) => this.#message(rumor, false)));
    all.add(
      app.events$.subscribe(({ name, peer }) => {
        const text = TROUBLE[name];
        if (text !== undefined) model.logActivity(text, peer, true);
      }),
    );
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#subscription.unsubscribe();
  }

  /** Shows the messages saved in earlier runs, and saves new ones from now on. */
  useArchive(archive: SavedGossipMessages): void {
    this.#archive = archive;
    const since = [...this.#model.messages.values()].filter(({ group }) => group === undefined);
    for (const entry of archive.entries) this.#model.message({ ...entry, fates: [], ...this.#explained(entry.id) });
    for (const message of since) archive.append(message);
  }

  explain(id: string): void {
    const message = this.#model.messages.get(id);
    if (message !== undefined && message.group === undefined)
      this.#model.message({ ...message, ...this.#explained(id) });
  }

  explainRecent(): void {
    for (const id of [...this.#model.messages.keys()].slice(-RECENT)) this.explain(id);
  }

  #message({ id, mark, data }: Rumor, mine: boolean): void {
    // Traces identify a message by the first half of its id, as frames do.
    const start = idStartOf(id);
    const message: MessageView = {
      id: start,
      at: Date.now(),
      text: textOf(mark, data),
      mine,
      hops: 0,
      fates: [],
      ...this.#explained(start),
    };
    this.#model.message(message);
    this.#archive?.append(message);
    for (const [name, hop] of this.#early) if (hop.message === start && this.#early.delete(name)) this.#model.hop(hop);
  }

  #explained(id: string): Pick<MessageView, 'hops' | 'fates' | 'from'> | undefined {
    const found = this.#app.explain(id);
    if (found === undefined) return undefined;
    const fates = found.peers.map(({ peer, state, reason }) => ({
      peer,
      state,
      ...(reason !== undefined && { reason }),
    }));
    return {
      hops: found.hops,
      fates,
      ...(found.from !== undefined && found.from !== this.#our && { from: found.from }),
    };
  }

  #traced(trace: Trace, seesAll: boolean): void {
    this.#changed.add(trace.idStart);
    this.#timer ??= setTimeout(() => this.#flush(), THROTTLE_MS);
    if (seesAll || trace.type === 'arrived') return;
    const { idStart: message, peer, hops } = trace;
    const hop =
      trace.type === 'came'
        ? { message, from: peer, to: this.#our, hops, isCopy: trace.isCopy }
        : { message, from: this.#our, to: peer, hops, isCopy: false };
    if (this.#model.messages.has(message)) return this.#model.hop(hop);
    if (!this.#early.has(hopKey(hop))) this.#early.set(hopKey(hop), hop);
    keepNewest(this.#early, MAX_EARLY);
  }

  #flush(): void {
    this.#timer = undefined;
    for (const id of this.#changed) this.explain(id);
    this.#changed.clear();
  }
}

const ID_START_DIGITS = 32;

export function idStartOf(id: string): string {
  return id.slice(0, ID_START_DIGITS);
}

/** Texts for the agent events that a user should see. The other events heal by themselves, or concern the developer. */
const TROUBLE: Readonly<Record<string, string>> = {
  failed: 'The app failed at a message',
  'store-failed': 'Saving failed. Is the disk full?',
  stopped: 'The app has stopped. Start hearsay again',
  missed: 'said more than they kept while you were away',
  'bad-payload': 'sent something that cannot be read',
  'bad-rumor': 'sent something that cannot be read',
  'invalid-data': 'sent something that this app cannot read',
};
