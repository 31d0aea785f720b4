/** Keeps the bar's news of what others have taken away. It reads the log only after the store has lost something. */
import type { PastChange } from '../../../extensions/replicas/layer/state-history.ts';
import { patternOf } from '../../../extensions/replicas/state/tree-node.ts';
import { hasShrunk, isUsers, largeRemoval, usersThings } from './gone-things.ts';
import { PageMemory } from './page-memory.ts';
import { userIn } from './page-people.ts';
import type { Sharing } from './sharing.ts';

/** The latest changes of the user's things that count (our choice). */
const MAX_CHANGES = 200;
/** A read replays the log, so the next one waits this many times as long as it took (our choice). */
const REST_FACTOR = 10;

interface News {
  readonly group: string;
  /** When this browser first showed the group. Earlier changes are no news. */
  readonly sinceMs: number;
  /** It outlasts the reload that shows the change. */
  readonly isDue?: boolean;
  /** Ids of changes. One that was made offline may sort before the latest that the user has seen. */
  readonly seen?: readonly string[];
  readonly things?: { readonly count: number; readonly title: string | undefined } | undefined;
  readonly offer?: { readonly id: string; readonly name: string | undefined; readonly count: number } | undefined;
  /** The id of the offer that the user has answered. */
  readonly answered?: string | undefined;
}

export class GoneWatch {
  readonly #news: PageMemory<News>;
  readonly #sharing: Sharing;
  #isResting = false;
  /** Whether the store has lost something since the last read began. */
  #hasMissed = false;

  constructor(sharing: Sharing) {
    const { options, signal } = sharing.start;
    this.#sharing = sharing;
    this.#news = new PageMemory('localStorage', 'gone', options.name);
    sharing.opened.subscribe(() => {
      if (this.#news.read()?.group !== sharing.group) this.#news.write({ group: sharing.group, sinceMs: Date.now() });
    });
    sharing.replacing.subscribe(([before, after]) => {
      if (this.#hasMissed && this.#news.value?.isDue === true) return;
      // Somebody else may have brought the items of the offer back.
      this.#hasMissed = this.offer !== undefined || hasShrunk(before, after, options.text?.map(patternOf) ?? []);
      if (this.#hasMissed) this.#note({ isDue: true });
    });
    sharing.changes.subscribe(() => this.#readIfDue());
    document.addEventListener('visibilitychange', () => this.#readIfDue(), { signal });
    addEventListener('storage', ({ key }) => key === this.#news.key && this.#news.read() && sharing.update(), {
      signal,
    });
  }

  /** The user's things that others have changed or removed since Changes was last open. */
  get things(): News['things'] {
    return this.#news.value?.things;
  }

  /** A large removal by somebody else. */
  get offer(): News['offer'] {
    return this.#news.value?.offer;
  }

  dismiss(): void {
    this.#note({ offer: undefined, answered: this.offer?.id });
    this.#sharing.update();
  }

  /** The user has these changes before them. */
  shown(changes: readonly PastChange[], me: PastChange['by']): void {
    this.#note({ things: undefined, seen: changesOfThings(changes, me).map(({ id }) => id) });
    this.#sharing.update();
  }

  #note(fields: Partial<News>): void {
    const known = this.#news.read();
    if (known?.group === this.#sharing.group && !this.#sharing.isStopped) this.#news.write({ ...known, ...fields });
  }

  /** Reading the log moves the node, so a hidden tab waits. */
  #readIfDue(): void {
    const { isReady, isStopped, start } = this.#sharing;
    if (this.#news.value?.isDue !== true || this.#isResting || document.hidden) return;
    if (!isReady || isStopped || start.signal.aborted) return;
    const startMs = performance.now();
    const wake = (): void => {
      this.#isResting = false;
      this.#readIfDue();
    };
    this.#isResting = true;
    // The app reports a node that fails, and Changes lists everything all the same.
    void this.#read()
      .catch(() => this.#note({ isDue: false }))
      .then(() => setTimeout(wake, REST_FACTOR * (performance.now() - startMs)));
  }

  async #read(): Promise<void> {
    const sharing = this.#sharing;
    const app = sharing.open();
    this.#hasMissed = false;
    const reading = Promise.all([
      app.history(),
      sharing.inGroup((group) => [userIn(group)?.id, group.people] as const),
    ]);
    const [all, [me, people]] = await reading;
    const { sinceMs = 0, seen = [], answered } = this.#news.read() ?? {};
    if (app !== sharing.app) return;
    const isNews = ({ id, at }: PastChange): boolean => at >= sinceMs && !seen.includes(id);
    const things = usersThings(changesOfThings(all, me).filter(isNews), me);
    const { change, count = 0 } = largeRemoval(all, me) ?? {};
    const isOffered = change !== undefined && change.at >= sinceMs && change.id !== answered;
    this.#note({
      isDue: this.#hasMissed,
      things: things.length === 0 ? undefined : { count: things.length, title: things[0] },
      offer: isOffered ? { id: change.id, name: people.find(({ id }) => id === change.by)?.name, count } : undefined,
    });
    sharing.update();
  }
}

function changesOfThings(changes: readonly PastChange[], me: PastChange['by']): readonly PastChange[] {
  return changes.filter((change) => change.gone.some((gone) => isUsers(gone, change, me))).slice(-MAX_CHANGES);
}
