/** Drives the parts of a group's handle: hands each of them its share of the shell's news, and of the periodic tick. */
import { Subject } from 'rxjs';
import type { Subscription } from 'rxjs';
import type { Clock } from '../../base/clock.ts';
import { pendingCopiesIn } from '../lifecycle/pending-copies.ts';
import type { GroupCore } from '../core/group-core.ts';
import type { MessageFiles } from '../attachments/group-files.ts';
import type { GroupShell } from '../core/group-shell.ts';
import type { GroupEvent } from '../group.ts';
import type { Companion } from './handle-port.ts';
import { newsOfFiles } from '../attachments/heard-news.ts';
import { PRESENCE_KINDS } from '../presence/heartbeats.ts';
import type { Heartbeats } from '../presence/heartbeats.ts';
import type { HistoryView } from '../history/history-view.ts';
import type { Joining } from './joining.ts';
import type { News } from '../core/news.ts';
import type { Personal } from '../history/personal.ts';
import { TICK_MS } from '../presence/presence.ts';
import type { Sharing } from './sharing.ts';
import type { Standing } from './standing.ts';
import type { Passing } from '../messages/wire.ts';

/** A timer that is later than this, in ms, is one that the browser slows down, since the tab is hidden (our choice). */
const MAX_TIMER_DELAY_MS = 1_000;

/** The part of a group's handle that the feed needs. */
export interface NewsFeedHost<T> {
  readonly isClosed: boolean;
  readonly files: MessageFiles;
  readonly personal: Personal<T>;
  readonly companions: ReadonlyMap<string, Companion>;
  readonly news$: Subject<News>;
  command(run: (core: GroupCore) => void): Promise<void>;
  warn(event: GroupEvent): void;
  close(): Promise<void>;
}

export interface NewsFeedPort<T> {
  readonly clock: Clock;
  readonly standing: Standing;
  readonly view: HistoryView<T>;
  readonly heartbeats: Heartbeats;
  readonly joining: Joining<T>;
  readonly sharing: Pick<Sharing, 'all'>;
  /** Continues under the next protocol version. If it fails, the next start tries again. */
  readonly calls: { move(): Promise<void> };
}

export class NewsFeed<T> {
  /** Unset until the first {@link follow}. */
  shell!: GroupShell;
  /** The ephemeral messages of members that no part of the handle reads: changes of documents, and cursors. */
  readonly passing$: Subject<Passing> = new Subject<Passing>();
  readonly #group: NewsFeedHost<T>;
  readonly #port: NewsFeedPort<T>;
  #news: Subscription | undefined;
  #cancelTick: (() => void) | undefined;
  #nextTickMs = Infinity;

  constructor(group: NewsFeedHost<T>, port: NewsFeedPort<T>) {
    this.#group = group;
    this.#port = port;
  }

  /** Follows this shell from now on. Resolves with its first news, and once it has our user's name. */
  async follow(shell: GroupShell): Promise<void> {
    const [group, { view, joining }] = [this.#group, this.#port];
    const { people$ } = this.#port.heartbeats.attendance;
    this.unfollow();
    joining.isLive = false;
    const before = this.shell as GroupShell | undefined;
    this.shell = shell;
    shell.files = group.files;
    if (joining.isSwitching) joining.stage$.next('joining');
    group.personal.restore(shell);
    const hasMoved = before !== undefined && shell.succeeds(before);
    view.history.clear(hasMoved);
    view.history.reread({ muted: group.personal.muted });
    this.#news = shell.news$.subscribe({
      next: (news) => this.#hear(news),
      // The shell has given up, so the handle is of no use any more.
      error: ({ message: reason = 'the agent has ended' }: Error) => {
        group.warn({ name: 'stopped', reason });
        group.close().catch(() => undefined);
      },
    });
    // Apps learn of another protocol version here, also if nobody's role has changed.
    if (hasMoved) people$.next([...people$.value]);
    await this.#tick(true);
    joining.isLive = true;
  }

  unfollow(): void {
    this.#news?.unsubscribe();
  }

  stopTicking(): void {
    this.#cancelTick?.();
  }

  async #tick(isFirst: boolean = false): Promise<void> {
    const [group, { clock, heartbeats, joining }] = [this.#group, this.#port];
    if (group.isClosed) return;
    const nowMs = clock.now();
    this.stopTicking();
    this.#cancelTick = clock.after(TICK_MS, () => void this.#tick());
    this.#nextTickMs = nowMs + TICK_MS;
    if (isFirst || heartbeats.isDue(nowMs)) heartbeats.beat();
    const ticked = group.command((core) => core.tick()).catch(() => undefined);
    group.personal.save();
    this.shell.tickEarlier();
    heartbeats.listPeople();
    await ticked;
    await joining.sayWaiting();
  }

  #hear(news: News): void {
    const group = this.#group;
    const { clock, standing, view, heartbeats, joining, calls } = this.#port;
    // In a hidden tab, this is how we notice that it is time.
    if (clock.now() > this.#nextTickMs + MAX_TIMER_DELAY_MS) void this.#tick();
    for (const part of newsOfFiles(news, this.shell)) group.files.hear(part, joining.isLive);
    group.news$.next(news);
    switch (news.type) {
      case 'all':
        return this.#hearAll(news);
      case 'moved':
        return void calls.move().catch(() => undefined);
      case 'messages':
        return view.show(view.history.add(news.entries, joining.isLive));
      case 'dropped':
        view.history.drop(news.entries);
        return view.listSoon();
      case 'people':
        standing.people = news.people;
        view.show(view.history.reread({ people: news.people }));
        return heartbeats.listPeople();
      case 'now':
        return this.#hearEphemeral(news.passing);
      case 'lost':
        return heartbeats.presence.lost(news.device, clock.now());
      case 'sync': {
        const { hasNeighbours } = standing;
        standing.sync$.next(news);
        if (news.hasNeighbours !== hasNeighbours) heartbeats.linksChanged(news.hasNeighbours);
        return void joining.sayWaiting();
      }
      case 'apps':
      case 'keepers':
      case 'map':
        return undefined;
      case 'event':
        return group.warn(news.event);
    }
  }

  /** The core has started, or started again from the disk. */
  #hearAll(news: Extract<News, { type: 'all' }>): void {
    const group = this.#group;
    const { standing, view, heartbeats, joining, sharing, calls } = this.#port;
    standing.people = news.people;
    view.history.reread({ people: news.people });
    view.show(view.history.restore(news.entries, joining.isLive));
    group.personal.begin(news.entries, standing.isIn);
    view.history.wait(pendingCopiesIn(this.shell));
    if (sharing.all.size > 0) group.command((core) => core.share(sharing.all)).catch(() => undefined);
    for (const companion of group.companions.values()) companion.restored();
    heartbeats.listPeople();
    if (news.hasMoved) calls.move().catch(() => undefined);
    standing.sync$.next(news);
  }

  #hearEphemeral(passing: Passing): void {
    const { clock, view, heartbeats } = this.#port;
    const [{ author, kind }, nowMs] = [passing, clock.now()];
    if (kind === 'message') view.showEphemeral(passing, nowMs);
    else if (kind === 'got') {
      this.#group.personal.heard(author, passing.data);
      view.listSoon();
    } else if (PRESENCE_KINDS.has(kind)) heartbeats.heard(passing, nowMs);
    else if (view.history.personOf(author) !== undefined) this.passing$.next(passing);
  }
}
