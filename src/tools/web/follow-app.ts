/** Keeps a picture up to date with the messages of one gossiping app. */
import { Subscription } from 'rxjs';
import type { Observable } from 'rxjs';
import type { Rumor } from '../../base/agent.ts';
import type { Trace } from '../../base/delivery-explanation.ts';
import { keepNewest } from '../../base/util/keep-newest.ts';
import type { GossipApp } from '../../node/app.ts';
import type { PeerId } from '../../base/ids.ts';
import type { Diary } from './diary.ts';
import type { Hop, Message } from './lines.ts';
import { nameOfHop } from './picture.ts';
import type { Picture } from './picture.ts';
import { textOf } from './text-of.ts';

/** A running app under `withGossip`, whatever its marks are. */
export type ShownApp = Pick<GossipApp, 'name' | 'poke' | 'config$' | 'events$' | 'trace$' | 'explain'> & {
  readonly published$: Observable<Rumor>;
  readonly received$: Observable<Rumor>;
};

/** Steps of a message come in bursts: it is explained again at most this often, in ms. */
const PAUSE_MS = 80;
/** Our choice: more than a message has friends to go to. */
const MAX_EARLY = 1_000;
/** The latest messages are explained again whenever friends, links or the config change. */
const RECENT = 20;

export class AppFollower {
  readonly #our: PeerId;
  readonly #app: ShownApp;
  readonly #picture: Picture;
  readonly #subscription = new Subscription();
  /** Hops of messages that are not in the picture yet. Some never get there. */
  readonly #early = new Map<string, Hop>();
  readonly #changed = new Set<string>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #diary: Diary | undefined;

  /** @param seesAll the picture learns of every hop from somebody else */
  constructor(our: PeerId, app: ShownApp, picture: Picture, seesAll: boolean) {
    [this.#our, this.#app, this.#picture] = [our, app, picture];
    const all = this.#subscription;
    all.add(app.config$.subscribe((config) => picture.config(config)));
    all.add(app.trace$.subscribe((trace) => this.#traced(trace, seesAll)));
    all.add(app.published$.subscribe((rumor) => this.#message(rumor, true)));
    all.add(app.received$.subscribe((rumor) => this.#message(rumor, false)));
    all.add(
      app.events$.subscribe(({ name, peer }) => {
        const text = TROUBLE[name];
        if (text !== undefined) picture.happened(text, peer, true);
      }),
    );
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#subscription.unsubscribe();
  }

  /** Shows the messages from before the start, and keeps the next ones for later. */
  remember(diary: Diary): void {
    this.#diary = diary;
    const since = [...this.#picture.messages.values()].filter(({ group }) => group === undefined);
    for (const entry of diary.entries) this.#picture.message({ ...entry, fates: [], ...this.#explained(entry.id) });
    for (const message of since) diary.keep(message);
  }

  explain(id: string): void {
    const message = this.#picture.messages.get(id);
    if (message !== undefined && message.group === undefined)
      this.#picture.message({ ...message, ...this.#explained(id) });
  }

  explainRecent(): void {
    for (const id of [...this.#picture.messages.keys()].slice(-RECENT)) this.explain(id);
  }

  #message({ id, mark, data }: Rumor, mine: boolean): void {
    // Nodes name messages by half of their ids on the way.
    const start = idStartOf(id);
    const message: Message = {
      id: start,
      at: Date.now(),
      text: textOf(mark, data),
      mine,
      hops: 0,
      fates: [],
      ...this.#explained(start),
    };
    this.#picture.message(message);
    this.#diary?.keep(message);
    for (const [name, hop] of this.#early)
      if (hop.message === start && this.#early.delete(name)) this.#picture.hop(hop);
  }

  #explained(id: string): Pick<Message, 'hops' | 'fates' | 'from'> | undefined {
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
    this.#timer ??= setTimeout(() => this.#flush(), PAUSE_MS);
    if (seesAll || trace.type === 'arrived') return;
    const { idStart: message, peer, hops } = trace;
    const hop =
      trace.type === 'came'
        ? { message, from: peer, to: this.#our, hops, isCopy: trace.isCopy }
        : { message, from: this.#our, to: peer, hops, isCopy: false };
    if (this.#picture.messages.has(message)) return this.#picture.hop(hop);
    if (!this.#early.has(nameOfHop(hop))) this.#early.set(nameOfHop(hop), hop);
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

/** Events of an agent that its user should know. The others heal by themselves, or are for who wrote the app. */
const TROUBLE: Readonly<Record<string, string>> = {
  failed: 'The app failed at a message',
  'store-failed': 'Saving failed. Is the disk full?',
  stopped: 'The app has stopped. Start hearsay again',
  missed: 'said more than they kept while you were away',
  'bad-payload': 'sent something that cannot be read',
  'bad-rumor': 'sent something that cannot be read',
  'invalid-data': 'sent something that this app cannot read',
};
