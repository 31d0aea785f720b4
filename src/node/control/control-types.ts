/** The interface of the control socket. Types only. */
import type { Observable } from 'rxjs';

/** Takes a request as JSON, and gives the reply as JSON, or a stream of replies to be serialised when they are sent. */
export type Answer = (line: string) => Promise<string | Observable<() => string>>;

export interface ControlServer {
  /** Ends all connections and refuses new ones. The socket stays, and keeps other nodes out of the directory. */
  refuse(): void;
  close(): Promise<void>;
}

/** The options of a start that the command repeats. */
export interface RecordedOptions {
  readonly name: string | undefined;
  readonly keepers: readonly string[];
  readonly outbox: boolean;
}
