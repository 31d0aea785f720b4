/** Performs the effects of the link core, and tracks the current connection of each link. I/O adapter. */
import { assert, assertNever } from '../../base/errors.ts';
import type { PeerId } from '../../base/ids.ts';
import type { SecureChannel } from '../channel/channel.ts';
import { UNNEEDED, type ConnectionId, type LinkEffect, type Reading } from '../link-core/inputs-and-effects.ts';
import { ReorderBuffer } from '../link-core/reorder-buffer.ts';
import type { ConnectionIoAdapter } from './connection-io-adapter.ts';
import type { LinksOptions } from './options.ts';
import type { LinkEventQueue } from './link-event-queue.ts';

/** A link and its current connection. */
export interface OpenLink {
  connection: ConnectionId;
  channel: SecureChannel;
  /** Whether the current connection is relayed. */
  isRelayed: boolean;
  /** The channel's frame count at the last probe of a send. Until it grows, that probe covers further sends. */
  probedAtFrames: number | undefined;
  /** Messages sent over all connections of the link, which is the next sequence number. */
  sent: number;
  readonly order: ReorderBuffer;
}

export interface LinkEffectRunnerPort {
  /** The core's timer fired. `readings` covers each linked connection. */
  onTimer(readings: readonly Reading[]): void;
}

export class LinkEffectRunner {
  readonly #options: LinksOptions;
  readonly #connections: ConnectionIoAdapter;
  readonly #eventQueue: LinkEventQueue;
  readonly #port: LinkEffectRunnerPort;
  readonly #openLinks = new Map<PeerId, OpenLink>();
  #cancelTimer: (() => void) | undefined;

  constructor(
    options: LinksOptions,
    connections: ConnectionIoAdapter,
    eventQueue: LinkEventQueue,
    port: LinkEffectRunnerPort,
  ) {
    this.#options = options;
    this.#connections = connections;
    this.#eventQueue = eventQueue;
    this.#port = port;
  }

  /** A live view of the open links, by peer. */
  get openLinks(): ReadonlyMap<PeerId, OpenLink> {
    return this.#openLinks;
  }

  /** The frame count and send-buffer size of each linked connection. */
  get readings(): readonly Reading[] {
    return Array.from(this.#openLinks.values(), ({ connection, channel: { frames, bufferedBytes } }) => ({
      connection,
      frames,
      bufferedBytes,
    }));
  }

  perform(effect: LinkEffect): void {
    const { events } = this.#options;
    switch (effect.type) {
      case 'Dial':
        return this.#dial(effect.connection);
      case 'Refuse':
        return this.#connections.refuse(effect.connection, effect.reason);
      case 'Up':
        return this.#up(effect.peer, effect.connection);
      case 'Switch':
        return this.#switch(effect.peer, effect.connection);
      case 'Down':
        return this.#down(effect.peer, effect.reason, effect.isBroken);
      case 'Drained':
        return this.#eventQueue.add(() => events.onDrained(effect.peer));
      case 'Goaway':
        return this.#connections.get(effect.connection)?.channel?.goaway(effect.reason);
      case 'Close':
        return this.#connections.get(effect.connection)?.channel?.close(effect.reason);
      case 'Terminate':
        return this.#connections.terminate(effect.connection, effect.reason);
      case 'Ping':
        return this.#connections.get(effect.connection)?.channel?.ping();
      case 'SetTimer':
        return this.#setTimer(effect.delayMs);
      default:
        assertNever(effect);
    }
  }

  stop(): void {
    this.#cancelTimer?.();
  }

  #dial(id: ConnectionId): void {
    const connection = this.#connections.get(id);
    if (connection !== undefined) void this.#connections.dial(connection);
  }

  #up(peer: PeerId, id: ConnectionId): void {
    this.#openLinks.set(peer, { ...this.#over(id), sent: 0, order: new ReorderBuffer() });
    const connection = this.#connections.get(id);
    const info = {
      dialled: connection?.address,
      host: connection?.channel?.remoteHost ?? '',
      isRelayed: connection?.isRelayed === true,
      ...(connection?.channel?.isProxied === true && { isProxied: true }),
    };
    this.#eventQueue.add(() => this.#options.events.onUp(peer, info));
  }

  #down(peer: PeerId, reason: string, isBroken: boolean): void {
    this.#openLinks.delete(peer);
    const isSettled = reason === UNNEEDED && this.#connections.of(peer).length === 1;
    this.#eventQueue.add(() => this.#options.events.onDown(peer, reason, isBroken, isSettled));
  }

  #switch(peer: PeerId, id: ConnectionId): void {
    const link = this.#openLinks.get(peer);
    assert(link !== undefined, 'only a link can move');
    const wasRelayed = link.isRelayed;
    const { isRelayed, channel } = Object.assign(link, this.#over(id));
    channel.resume(link.sent);
    const dialled = this.#connections.get(id)?.address;
    if (wasRelayed !== isRelayed) this.#eventQueue.add(() => this.#options.events.onMoved(peer, isRelayed, dialled));
  }

  #over(connection: ConnectionId): Pick<OpenLink, 'connection' | 'channel' | 'isRelayed' | 'probedAtFrames'> {
    const { channel, isRelayed = false } = this.#connections.get(connection) ?? {};
    assert(channel !== undefined, 'an authenticated connection has a channel');
    return { connection, channel, isRelayed, probedAtFrames: undefined };
  }

  #setTimer(delayMs: number): void {
    this.#cancelTimer?.();
    this.#cancelTimer = this.#options.timers.after(delayMs, () => this.#port.onTimer(this.readings));
  }
}
