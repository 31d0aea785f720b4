/**
 * The user's status: the value that an app sets with `group.show` for online members to see, such as a cursor position.
 * Every heartbeat carries it, so a status that cannot be sent must never stay current, or all later heartbeats would
 * fail.
 */
import type { Clock } from '../../../base/clock.ts';
import { copyData, encodePayload } from '../../../marks/payload-cbor-codec.ts';

/** The least interval between heartbeats that `show` causes, in ms: a cursor moves smoothly at 20 steps a second. */
const SHOW_MS = 50;
/** The bytes of a heartbeat that the user's status cannot use: those of its other fields, signature and encryption. */
const HEARTBEAT_BYTES = 1_024;
/** A heartbeat puts an array and a map around the status. */
const HEARTBEAT_DEPTH = 2;

export interface OwnStatusPort {
  readonly clock: Clock;
  /** Sends a heartbeat with the current status. @param isLate true if it was delayed, so a closed group is no error */
  send(isLate: boolean): Promise<void> | undefined;
  changed(): void;
}

export class OwnStatus {
  readonly #port: OwnStatusPort;
  #current: unknown = null;
  /** A copy of the current status for `people`, where the app may change it. */
  shown: unknown = null;
  /** The last status that was sent. It becomes the current one again if sending a newer one fails. */
  #sent: unknown = null;
  /** Settles when the pause after a heartbeat is over, and any status that was set meanwhile has been sent. */
  #pause: Promise<void> | undefined;

  constructor(port: OwnStatusPort) {
    this.#port = port;
  }

  get current(): unknown {
    return this.#current;
  }

  /** Sets the status, throttled: the first is sent at once, and of those within the next pause only the last. */
  async show(given: unknown, maxPayloadBytes: number): Promise<void> {
    const maxBytes = maxPayloadBytes - Math.min(HEARTBEAT_BYTES, maxPayloadBytes >> 1);
    encodePayload(given ?? null, maxBytes, HEARTBEAT_DEPTH);
    const status = copyData(given);
    this.#set(status);
    if (this.#pause !== undefined) return this.#pause;
    this.#pause = new Promise<void>((resolve) => this.#port.clock.after(SHOW_MS, resolve)).then(() => {
      this.#pause = undefined;
      return this.#current === status || this.#current === this.#sent ? undefined : this.#send(true);
    });
    return this.#send(false);
  }

  async #send(isLate: boolean): Promise<void> {
    const status = this.#current;
    try {
      await this.#port.send(isLate);
      this.#sent = status;
    } catch (error) {
      if (this.#current === status) this.#set(this.#sent);
      throw error;
    }
  }

  #set(status: unknown): void {
    [this.#current, this.shown] = [status, copyData(status)];
    this.#port.changed();
  }
}
