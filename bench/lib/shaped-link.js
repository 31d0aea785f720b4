/** A device's access link in virtual time: a delay, and a rate that its connections share in each direction. */

/** @typedef {import('hearsay').Transport} Transport */
/** @typedef {import('hearsay').Clock} Clock */
/** @typedef {Awaited<ReturnType<Transport['dial']>>} Connection */
/** @typedef {{ roundTripMs: number, kbitPerSecond: number }} Shape */

/** The bytes that sockets and routers take beyond those on the wire. The rest waits at the sender. */
const BUFFER_BYTES = 64 * 1024;

/** One direction: a queue in front of a wire. */
class Lane {
  sentBytes = 0;
  queuedBytes = 0;
  #freeAtMs = 0;
  #clock;
  #shape;

  /** @param {Clock} clock @param {Shape} shape */
  constructor(clock, shape) {
    this.#clock = clock;
    this.#shape = shape;
  }

  get isFull() {
    const { roundTripMs, kbitPerSecond } = this.#shape;
    return this.queuedBytes > BUFFER_BYTES + (roundTripMs * kbitPerSecond) / 8;
  }

  /** @param {number} bytes @param {() => void} arrived */
  carry(bytes, arrived) {
    const nowMs = this.#clock.now();
    this.queuedBytes += bytes;
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + (8 * bytes) / this.#shape.kbitPerSecond;
    this.#clock.after(this.#freeAtMs - nowMs + this.#shape.roundTripMs / 2, () => {
      this.queuedBytes -= bytes;
      this.sentBytes += bytes;
      arrived();
    });
  }
}

export class ShapedLink {
  /** @param {Clock} clock @param {Shape} shape */
  constructor(clock, shape) {
    this.up = new Lane(clock, shape);
    this.down = new Lane(clock, shape);
  }

  /** @param {Transport} transport one without delays of its own @returns {Transport} */
  around(transport) {
    return { ...transport, dial: async (...given) => this.#shaped(await transport.dial(...given)) };
  }

  /** @param {Connection} inner @returns {Connection} */
  #shaped(inner) {
    const { up, down } = this;
    return {
      remoteHost: inner.remoteHost,
      get bufferedBytes() {
        return up.isFull ? up.queuedBytes : 0;
      },
      send: (message) => up.carry(message.length, () => inner.send(message)),
      close: () => up.carry(0, () => inner.close()),
      terminate: () => inner.terminate(),
      listen: (listener) =>
        inner.listen({
          onClose: (reason) => down.carry(0, () => listener.onClose(reason)),
          onMessage(message) {
            down.carry(message.length, () => {
              if (!down.isFull) inner.resume?.();
              listener.onMessage(message);
            });
            if (down.isFull) inner.pause?.();
          },
        }),
    };
  }
}
