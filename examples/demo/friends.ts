/** The demo's handle on the process of a friend. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

export interface Request {
  readonly number: number;
  readonly verb: 'invite' | 'redeem' | 'say' | 'hops' | 'part';
  readonly value: string;
}

/** A report of a friend. */
export type Report =
  | { readonly type: 'ready'; readonly id: string; readonly address: string; readonly remembered: number }
  | { readonly type: 'done'; readonly number: number; readonly result: string }
  | { readonly type: 'failed'; readonly number: number; readonly reason: string }
  | { readonly type: 'heard'; readonly what: string }
  | { readonly type: 'subscribed'; readonly peer: string }
  | { readonly type: 'kicked'; readonly peer: string | undefined };

/** Our choice: a start takes half a second, but several on a busy machine. */
const TIMEOUT_MS = 30_000;

interface Waiter {
  readonly wanted: (report: Report) => boolean;
  readonly resolve: (report: Report) => void;
  readonly reject: (error: Error) => void;
}

export class Friend {
  readonly name: string;
  /** All lines heard so far, in order, also before a restart. */
  readonly heard: string[] = [];
  id = '';
  /** How many lines it remembered at its start. */
  remembered = 0;
  readonly #file: string;
  readonly #dir: string;
  #listen = 'ws://127.0.0.1:0';
  #process: ChildProcess | undefined;
  /** Since the latest start. */
  #reports: Report[] = [];
  readonly #waiting = new Set<Waiter>();
  #number = 0;

  /** @param file the built friend.js */
  constructor(name: string, dir: string, file: string) {
    this.name = name;
    this.#dir = dir;
    this.#file = file;
  }

  /** Starts the process. After a {@link kill} it starts at the same address. */
  async start(): Promise<void> {
    this.#reports = [];
    const child = fork(this.#file, [this.#dir, this.#listen], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    this.#process = child;
    child.on('message', (report: Report) => this.#take(report));
    child.on('error', (error) => this.#fail(error));
    child.on('exit', (code, signal) => this.#fail(new Error(`${this.name} ended with ${signal ?? code}`)));
    const ready = await this.#first('to be ready', (report) => report.type === 'ready');
    if (ready.type !== 'ready') return;
    this.id = ready.id;
    this.#listen = ready.address.replace(/#.*/, '');
    this.remembered = ready.remembered;
  }

  /** Ends the process without any warning. */
  async kill(): Promise<void> {
    const child = this.#takeProcess();
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  }

  /** Lets the process close its node and end. */
  async stop(): Promise<void> {
    const child = this.#takeProcess();
    if (child === undefined) return;
    const late = setTimeout(() => child.kill('SIGKILL'), TIMEOUT_MS);
    child.disconnect();
    const [code] = (await once(child, 'exit')) as [number | null];
    clearTimeout(late);
    if (code !== 0) throw new Error(`${this.name} did not end by itself`);
  }

  async ask(verb: Request['verb'], value = ''): Promise<string> {
    this.#number += 1;
    const number = this.#number;
    this.#process?.send({ number, verb, value } satisfies Request);
    const answer = await this.#first(
      `to ${verb}`,
      (report) => (report.type === 'done' || report.type === 'failed') && report.number === number,
    );
    if (answer.type === 'failed') throw new Error(`${this.name} could not ${verb}: ${answer.reason}`);
    return answer.type === 'done' ? answer.result : '';
  }

  /** Resolves when it has heard the line. */
  async hears(what: string): Promise<void> {
    await this.#first(`to hear "${what}"`, (report) => report.type === 'heard' && report.what === what);
  }

  /** Resolves when that peer subscribes again and gets the latest lines. */
  async repeatsLinesTo(peer: string): Promise<void> {
    await this.#next('to repeat its lines', (report) => report.type === 'subscribed' && report.peer === peer);
  }

  /** Resolves when that peer ends this friend's subscription. */
  async kickedBy(peer: string): Promise<void> {
    await this.#next('to be kicked', (report) => report.type === 'kicked' && report.peer === peer);
  }

  /** Returns the process if it is running. Its end is no longer an error. */
  #takeProcess(): ChildProcess | undefined {
    const child = this.#process;
    this.#process = undefined;
    return child?.exitCode === null && child.signalCode === null ? child : undefined;
  }

  /** The first matching report since the latest start. */
  #first(what: string, wanted: Waiter['wanted']): Promise<Report> {
    const known = this.#reports.find(wanted);
    return known === undefined ? this.#next(what, wanted) : Promise.resolve(known);
  }

  /** The next matching report. */
  #next(what: string, wanted: Waiter['wanted']): Promise<Report> {
    return new Promise<Report>((resolve, reject) => {
      const waiter = { wanted, resolve, reject };
      const timer = setTimeout(() => reject(new Error(`waited ${TIMEOUT_MS} ms for ${this.name} ${what}`)), TIMEOUT_MS);
      const done = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(waiter);
      };
      waiter.resolve = (report) => (done(), resolve(report));
      waiter.reject = (error) => (done(), reject(error));
      this.#waiting.add(waiter);
    });
  }

  #take(report: Report): void {
    this.#reports.push(report);
    if (report.type === 'heard') this.heard.push(report.what);
    for (const waiter of [...this.#waiting]) if (waiter.wanted(report)) waiter.resolve(report);
  }

  #fail(error: Error): void {
    for (const waiter of [...this.#waiting]) waiter.reject(error);
  }
}
