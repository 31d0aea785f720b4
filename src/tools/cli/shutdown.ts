/** Graceful shutdown of a long-running command on SIGINT, SIGTERM or SIGHUP. */
import { note, type Terminal } from './terminal-output.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/** npm forwards the signal that the terminal also sends. A repeat within this time is that echo (our choice). */
const ECHO_MS = 1_000;

/** Handles SIGINT, SIGTERM and SIGHUP: the first shuts down gracefully, and a second one exits at once. */
export class Shutdown {
  #resolve: () => void = () => undefined;
  /** Resolves when the command must end. */
  readonly requested: Promise<void> = new Promise((resolve) => (this.#resolve = resolve));
  readonly #onSignal = (signal: NodeJS.Signals): void => {
    if (signal === this.#echo) return;
    if (this.isRequested) process.exit(1);
    this.#ignoreEcho(signal);
    this.request();
  };
  #echo: NodeJS.Signals | undefined;
  #isRequested = false;

  /** @param terminal if its standard output breaks, the command ends, too */
  constructor(terminal?: Terminal) {
    for (const signal of SIGNALS) process.on(signal, this.#onSignal);
    terminal?.output.once('error', ({ code, message }: NodeJS.ErrnoException) => {
      note(terminal, `Stopping, because standard output is closed (${code ?? message}).`);
      this.request();
    });
  }

  get isRequested(): boolean {
    return this.#isRequested;
  }

  /** Requests the shutdown, as a first signal does. */
  request(): void {
    this.#isRequested = true;
    this.#resolve();
  }

  /** Stops handling signals. */
  close(): void {
    for (const signal of SIGNALS) process.off(signal, this.#onSignal);
  }

  #ignoreEcho(signal: NodeJS.Signals): void {
    this.#echo = signal;
    // Outlasts `close`, since a signal without a listener kills the process.
    const ignore = (): void => undefined;
    process.on(signal, ignore);
    setTimeout(() => {
      this.#echo = undefined;
      process.off(signal, ignore);
    }, ECHO_MS).unref();
  }
}
