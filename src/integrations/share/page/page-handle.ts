/** The result of `share`. It exists before the code of the node has loaded, and outlasts a switch of the group. */
import { Observable } from 'rxjs';
import { HearsayError } from '../../../base/errors.ts';
import type { TabStatus } from '../../../full/tab-types.ts';
import type { SharedPage } from '../share-types.ts';

export type PageApp = SharedPage['app'];
type Actions = Omit<SharedPage, 'app'>;

const NOT_STARTED: TabStatus = { connection: 'connecting', online: [], unconfirmed: 0, isCaughtUp: false };

export class PageHandle {
  readonly page: SharedPage;
  readonly #actions = deferred<Actions>();
  readonly #opened = deferred<void>();
  readonly #followers = new Set<() => void>();
  #app: PageApp | undefined;
  #isEnded = false;

  /**
   * @param onClose gets the app's close, and returns the whole one
   * @param flush hands the app the page's writes that still wait
   */
  constructor(onClose: (closing: Promise<void> | undefined) => Promise<void>, flush: () => void) {
    const now = (): PageApp | undefined => this.#app;
    const opened = (): Promise<PageApp> => this.#opened.promise.then(() => this.#app!);
    const flushed = (): PageApp | undefined => {
      flush();
      return this.#app;
    };
    const app: PageApp = {
      ready: opened().then(({ ready }) => ready),
      get status() {
        return now()?.status ?? NOT_STARTED;
      },
      status$: this.#follow(({ status$ }) => status$, NOT_STARTED),
      changed$: this.#follow(({ changed$ }) => changed$),
      events$: this.#follow(({ events$ }) => events$),
      saved: async () => {
        flush();
        return (await opened()).saved();
      },
      close: () => onClose(flushed()?.close()).finally(() => this.fail(closed())),
      undo: () => flushed()?.undo() ?? false,
      redo: () => flushed()?.redo() ?? false,
      get canUndo() {
        return now()?.canUndo ?? false;
      },
      get canRedo() {
        return now()?.canRedo ?? false;
      },
      history: async (options) => (await opened()).history(options),
      stateBefore: async (id) => (await opened()).stateBefore(id),
      revert: async (id) => (await opened()).revert(id),
    };
    // Most pages never read `ready`.
    app.ready.catch((error: HearsayError) => error.code === 'HEARSAY_CLOSED' || reportError(error));
    this.page = Object.freeze({
      app: Object.freeze(app),
      tab: { use: async (work) => (await this.#actions.promise).tab.use(work) },
      inGroup: async (work) => (await opened(), (await this.#actions.promise).inGroup(work)),
      invite: async (...given) => (await this.#actions.promise).invite(...given),
      signOut: async (options) => {
        await opened();
        return (await this.#actions.promise).signOut(options);
      },
      startAfresh: async () => {
        await opened();
        return (await this.#actions.promise).startAfresh();
      },
    } satisfies SharedPage);
  }

  loaded(actions: Actions): void {
    this.#actions.resolve(actions);
  }

  opened(app: PageApp): void {
    this.#app = app;
    this.#opened.resolve();
    for (const follow of [...this.#followers]) follow();
  }

  /** Ends the streams, and all that waits for an app. */
  fail(error: unknown): void {
    this.#isEnded = true;
    for (const { reject } of [this.#actions, this.#opened]) reject(error);
    for (const follow of [...this.#followers]) follow();
  }

  /** `switchMap` over the apps, which would add 2 KB to the blocking script. */
  #follow<T>(streamOf: (app: PageApp) => Observable<T>, first?: T): Observable<T> {
    return new Observable((subscriber) => {
      let inner: { unsubscribe(): void } | undefined;
      const follow = (): void => {
        inner?.unsubscribe();
        if (this.#isEnded) subscriber.complete();
        else if (this.#app !== undefined) inner = streamOf(this.#app).subscribe((value) => subscriber.next(value));
        else if (first !== undefined) subscriber.next(first);
      };
      this.#followers.add(follow);
      follow();
      return () => (this.#followers.delete(follow), inner?.unsubscribe());
    });
  }
}

function closed(): HearsayError {
  return new HearsayError('HEARSAY_CLOSED', { field: 'app', message: 'The app is closed. Call `share` again.' });
}

function deferred<T>(): { promise: Promise<T>; resolve(value: T): void; reject: (error: unknown) => void } {
  let settle!: Omit<ReturnType<typeof deferred<T>>, 'promise'>;
  const promise = new Promise<T>((resolve, reject) => (settle = { resolve, reject }));
  promise.catch(() => undefined);
  return { promise, ...settle };
}
