/**
 * `ask` in every tab. A request is never stashed, and leaves at most once: it names the one run of the app that may
 * send it, and goes to the next only if that run has not taken it.
 */
import { systemClock } from '../base/clock.ts';
import { appClosed, HearsayError } from '../base/errors.ts';
import type { RoomCalls } from '../node/api/app-types.ts';
import { MAX_OPEN_REQUESTS } from '../wrapper/room/asker.ts';
import { ASK_TIMEOUT_MS, type Question } from '../wrapper/room/question.ts';
import { newId } from './action-entries.ts';
import { PATIENCE_TICKS } from './action-forwarder.ts';
import type { Holder } from './roving-app.ts';
import { errorFrom, sentError, type SentError } from './setback.ts';

type Asked = Pick<Question, 'to' | 'mark' | 'data'>;

export interface RequestNews {
  /** Names a run of the app that has started. */
  readonly asksVia?: string;
  readonly ask?: Asked & { readonly id: string; readonly via: string; readonly untilMs: number };
  readonly asked?: string;
  readonly aborted?: string;
  readonly replied?: { readonly id: string; readonly value?: unknown; readonly error?: SentError };
}

interface Request {
  readonly question: Question;
  readonly untilMs: number;
  /** `early`: an earlier action of this tab waits. `taken`: it may have left. */
  state: 'early' | 'due' | 'taken';
  ticks: number;
}

export interface RequestsPort {
  /** The app, while this tab has the node and keeps it. */
  serving(): RoomCalls | undefined;
  post(news: RequestNews): void;
}

export class ForwardedRequests {
  readonly #holder: Holder;
  readonly #port: RequestsPort;
  readonly #own = new Map<string, Request>();
  /** Those that this tab's node has open, of any tab. */
  readonly #open = new Map<string, AbortController>();
  #via: string | undefined;

  constructor(holder: Holder, port: RequestsPort) {
    this.#holder = holder;
    this.#port = port;
  }

  /** @param inTurn calls back once this tab's earlier actions have started */
  ask(question: Question, inTurn: (callback: () => void) => void): Promise<unknown> {
    if (this.#own.size >= MAX_OPEN_REQUESTS) {
      const message = `${MAX_OPEN_REQUESTS} requests await their replies. Await some before you ask again.`;
      question.fail(new HearsayError('HEARSAY_OVERLOADED', { field: question.mark, message }));
    }
    if (question.isSettled) return question.reply;
    const id = newId();
    const request: Request = { question, untilMs: Date.now() + ASK_TIMEOUT_MS, state: 'early', ticks: 0 };
    const cancel = systemClock.after(ASK_TIMEOUT_MS, () => question.timeOut());
    this.#own.set(id, request);
    inTurn(() => {
      request.state = 'due';
      this.#send(id, request);
    });
    return question.reply.finally(() => {
      cancel();
      // An answered request is gone already.
      if (!this.#own.delete(id)) return;
      if (this.#open.has(id)) this.#open.get(id)?.abort();
      else this.#port.post({ aborted: id });
    });
  }

  /** This tab has started the app on the node. */
  started(): void {
    const asksVia = newId();
    this.#port.post({ asksVia });
    this.#moved(asksVia);
  }

  hear({ asksVia, ask, asked = '', aborted = '', replied }: RequestNews): void {
    if (asksVia !== undefined && this.#port.serving() === undefined) this.#moved(asksVia);
    if (ask !== undefined && ask.via === this.#via && Date.now() < ask.untilMs) this.#serve(ask);
    const request = this.#own.get(asked);
    if (request !== undefined) request.state = 'taken';
    this.#open.get(aborted)?.abort();
    if (replied !== undefined) this.#replied(replied.id, replied.value, replied.error && errorFrom(replied.error));
  }

  tick(): void {
    for (const request of this.#own.values())
      if (request.state === 'due' && (request.ticks += 1) > PATIENCE_TICKS) this.#holder.need();
  }

  end(): void {
    for (const { question } of this.#own.values()) question.fail(appClosed());
  }

  #moved(via: string): void {
    this.#via = via;
    for (const [id, request] of this.#own) {
      if (request.state === 'taken') request.question.refuse('unreachable');
      else if (request.state === 'due') this.#send(id, request);
    }
  }

  #send(id: string, request: Request): void {
    const { question, untilMs } = request;
    const { to, mark, data } = question;
    if (question.isSettled) return;
    if (this.#perform(id, question, (value, error) => this.#replied(id, value, error))) request.state = 'taken';
    else if (!this.#holder.isElsewhere) this.#holder.need();
    else if (this.#via !== undefined) this.#port.post({ ask: { id, via: this.#via, untilMs, to, mark, data } });
  }

  #serve(ask: NonNullable<RequestNews['ask']>): void {
    const { id } = ask;
    const reply = (value: unknown, error?: unknown): void =>
      this.#port.post({ replied: error === undefined ? { id, value } : { id, error: sentError(error) } });
    if (this.#port.serving() !== undefined) this.#port.post({ asked: id });
    this.#perform(id, ask, reply);
  }

  /** @returns whether this tab's node has taken the request */
  #perform(id: string, { to, mark, data }: Asked, done: (value: unknown, error?: unknown) => void): boolean {
    const app = this.#port.serving();
    if (app === undefined) return false;
    const controller = new AbortController();
    this.#open.set(id, controller);
    const settled = app
      .ask(to, mark as never, data as never, { signal: controller.signal })
      .then(done, (error: unknown) => done(undefined, error))
      .finally(() => this.#open.delete(id));
    // As running work, it delays the next hand-over.
    this.#holder.use(() => settled).catch(() => undefined);
    return true;
  }

  #replied(id: string, value: unknown, error: unknown): void {
    const question = this.#own.get(id)?.question;
    this.#own.delete(id);
    if (error === undefined) question?.resolve(value);
    // Only the node has closed, and the app goes on.
    else if (error instanceof HearsayError && error.code === 'HEARSAY_CLOSED') question?.refuse('unreachable');
    else question?.fail(error);
  }
}
