/** A TCP proxy that counts sequential round trips, whatever the speed of the machine. Linux only. */
import { readdirSync, readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const ROUND_TRIP_MS = 100;
const MAX_HOLD_MS = 4_000;

export class FlightProxy {
  /** When each flight left, since {@link hold}. @type {number[]} */
  flightsMs = [];
  downBytes = 0;
  /** @type {readonly number[] | undefined} */
  #ends;
  /** @type {(() => void)[]} */
  #held = [];

  /** @param {number} port @param {number} serverPort */
  constructor(port, serverPort) {
    const proxy = createServer({ noDelay: true }, (client) => {
      const server = connect({ port: serverPort, host: '127.0.0.1', noDelay: true });
      for (const socket of [client, server]) socket.on('error', () => socket.destroy());
      client.on('data', (data) => this.#pass(() => server.write(data)));
      client.on('close', () => this.#pass(() => server.end()));
      server.on('close', () => client.end());
      server.on('data', (data) => {
        this.downBytes += data.length;
        client.write(data);
      });
    });
    proxy.listen(port, '127.0.0.1').unref();
  }

  /**
   * From now on, the client's bytes wait for a round trip, and until both ends are idle. They then leave as one flight.
   * @param {readonly number[]} ends the ids of the processes at both ends
   */
  hold(ends) {
    this.#ends = ends;
    this.flightsMs = [];
    this.downBytes = 0;
  }

  release() {
    this.#ends = undefined;
  }

  /** @param {() => void} send */
  #pass(send) {
    if (this.#ends === undefined && this.#held.length === 0) send();
    else if (this.#held.push(send) === 1) void this.#fly();
  }

  async #fly() {
    await sleep(ROUND_TRIP_MS);
    const endMs = Date.now() + MAX_HOLD_MS;
    for (let idleLooks = 0; idleLooks < 2 && Date.now() < endMs; await sleep(idleLooks > 0 ? 5 : 60))
      idleLooks = this.#ends?.some(isBusy) ? 0 : idleLooks + 1;
    this.flightsMs.push(Date.now());
    for (const send of this.#held.splice(0)) send();
  }
}

/** Whether a thread of the process runs, or waits for the disk. @param {number} pid */
function isBusy(pid) {
  const threads = `/proc/${pid}/task`;
  try {
    return readdirSync(threads).some((id) => /\) [RD] /.test(readFileSync(`${threads}/${id}/stat`, 'utf8')));
  } catch {
    return false; // It has ended.
  }
}
