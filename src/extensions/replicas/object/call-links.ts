/** Chooses the call that an own call names as its `previous`, so that one signature check proves both. */
import { HALF_ID_BYTES, writeHex, type PeerId } from '../../../base/ids.ts';
import type { CallLog } from './call-log.ts';
import type { LoggedCall } from './stored-calls.ts';

export class CallLinks {
  readonly #log: CallLog;
  readonly #our: PeerId;
  /** `undefined` until the log has been asked. */
  #last: LoggedCall | null | undefined;

  constructor(log: CallLog, our: PeerId) {
    this.#log = log;
    this.#our = our;
  }

  /** None if the last call had another reach: a link would show somebody that a call was withheld from them. */
  previousFor(hops: number, audience: string | undefined): Uint8Array | undefined {
    if (this.#last === undefined) this.#last = this.#log.lastSharedBy(this.#our) ?? null;
    if (this.#last?.hops !== hops || this.#last.call.audience !== audience) return undefined;
    const half = new Uint8Array(HALF_ID_BYTES);
    writeHex(this.#last.call.id, half, 0, HALF_ID_BYTES);
    return half;
  }

  /** An event has failed, and the log may lack its call. */
  review(): void {
    if (this.#last && !this.#log.has(this.#last.call)) this.#last = undefined;
  }

  made(logged: LoggedCall): void {
    if (logged.call.by !== undefined && logged.hops > 0) this.#last = logged;
  }
}
