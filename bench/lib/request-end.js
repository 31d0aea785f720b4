/** One end of a request and its answer, or of a stream of lines, in a process of its own, for each compared system. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import process from 'node:process';
import { importBaseline, importBuild } from './baseline.js';
import { serve } from './child.js';
import { nowMs } from './message.js';
import { durabilityOption } from './durability.js';
import { temporaryFolder } from './temporary-folder.js';

const TEXT_BYTES = 100;

/**
 * @typedef {object} Setup
 * @property {(text: string) => void} got
 * @property {any} offer what the answering end has given for the asking one. The answering end has none
 * @property {string} broker the address of the NATS server
 */
/**
 * @typedef {object} End
 * @property {unknown} [offer]
 * @property {(text: string) => unknown} send
 * @property {(text: string) => Promise<unknown>} [publish] resolves once the text is stored
 * @property {() => Promise<unknown>} [close]
 */

/** @param {import('node:net').AddressInfo | string | null} address */
const portOf = (address) => /** @type {import('node:net').AddressInfo} */ (address).port;

/** The manual's bot: `handlers`, zod, and an `audience` of one person. @param {any} hearsay @param {Setup} setup */
async function startBot({ createNode, handlers, withGossip }, { got, offer }) {
  const z = await import('zod');
  const [sent, taken] = offer === undefined ? ['answer', 'request'] : ['request', 'answer'];
  let other = offer?.id;
  const bot = {
    send: (/** @type {{ to: string, text: string }} */ data) => data,
    /** @param {{ text: string }} data @param {{ src: string }} about */
    onText({ text }, { src }) {
      other = src;
      got(text);
    },
  };
  const event = {
    schema: z.object({ to: z.string(), text: z.string() }),
    audience: (/** @type {{ to: string }} */ { to }) => ({ to: [{ person: to }] }),
  };
  const node = await createNode({ dir: temporaryFolder(), listen: 'ws://127.0.0.1:0', ...durabilityOption() });
  const target = handlers(bot, { [sent]: { send: 'send' }, [taken]: { receive: 'onText' } });
  const app = await node.run('bot', withGossip(target, { events: { request: event, answer: event } }));
  if (offer !== undefined) await node.pals.redeem(offer.invite);
  return {
    offer: { invite: await node.pals.invite(), id: node.id },
    send: (/** @type {string} */ text) => bot.send({ to: other, text }),
    publish: (/** @type {string} */ text) => app.publish(sent, { to: other, text }),
    close: () => node.close(),
  };
}

/** @type {Record<string, (setup: Setup) => Promise<End>>} */
const SYSTEMS = {
  hearsay: async (setup) => startBot(await importBuild(), setup),
  baseline: async (setup) => startBot(await importBaseline(), setup),

  /** An event with `reply`, between two friends. */
  async ask({ got, offer }) {
    const [{ createNode, handlers, withGossip }, z] = await Promise.all([importBuild(), import('zod')]);
    const node = await createNode({ dir: temporaryFolder(), listen: 'ws://127.0.0.1:0', ...durabilityOption() });
    const target = handlers({ echo: (/** @type {string} */ text) => text }, { request: { receive: 'echo' } });
    const events = { request: { schema: z.string(), reply: z.string() } };
    const app = await node.run('bot', withGossip(target, { events }));
    if (offer !== undefined) await node.pals.redeem(offer.invite);
    return {
      offer: { invite: await node.pals.invite(), id: node.id },
      send: (text) => app.ask(offer.id, 'request', text).then(got),
      close: () => node.close(),
    };
  },

  async nats({ got, offer, broker }) {
    const link = await (await import('@nats-io/transport-node')).connect({ servers: broker });
    if (offer === undefined) link.subscribe('echo', { callback: (_, message) => void message.respond(message.data) });
    await link.flush();
    const send = (/** @type {string} */ text) => link.request('echo', text).then((reply) => got(reply.string()));
    return { offer: 'echo', send };
  },

  /** Each end has a stream in files, and a durable consumer that acknowledges each message. */
  async jetstream({ got, offer, broker }) {
    const [{ connect }, { jetstream, jetstreamManager }] = await Promise.all([
      import('@nats-io/transport-node'),
      import('@nats-io/jetstream'),
    ]);
    const link = await connect({ servers: broker });
    const [own, other] = offer === undefined ? ['requests', 'answers'] : ['answers', 'requests'];
    const [manager, client] = [await jetstreamManager(link), jetstream(link, { timeout: 60_000 })];
    await manager.streams.add({ name: own, subjects: [own], storage: 'file' });
    await manager.consumers.add(own, { durable_name: own, ack_policy: 'explicit' });
    const consumer = await client.consumers.get(own, own);
    await consumer.consume({ max_messages: 1_000, callback: (message) => (got(message.string()), message.ack()) });
    const publish = (/** @type {string} */ text) => client.publish(other, text);
    return { offer: own, send: publish, publish };
  },

  async 'socket.io'({ got, offer }) {
    if (offer !== undefined) {
      const client = (await import('socket.io-client')).io(offer, { transports: ['websocket'] }).on('text', got);
      await new Promise((resolve) => client.on('connect', () => resolve(undefined)));
      return { send: (text) => client.emit('text', text) };
    }
    const { Server } = await import('socket.io');
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    /** @type {import('socket.io').Socket | undefined} */
    let socket;
    new Server(server).on('connection', (one) => (socket = one.on('text', got)));
    return { offer: `http://127.0.0.1:${portOf(server.address())}`, send: (text) => socket?.emit('text', text) };
  },

  async ws({ got, offer }) {
    const { WebSocket, WebSocketServer } = await import('ws');
    /** @type {import('ws').WebSocket | undefined} */
    let socket;
    const use = (/** @type {import('ws').WebSocket} */ one) =>
      (socket = one.on('message', (data) => got(String(data))));
    const send = (/** @type {string} */ text) => socket?.send(text);
    if (offer !== undefined) return once(use(new WebSocket(offer)), 'open').then(() => ({ send }));
    const server = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', use);
    await once(server, 'listening');
    return { offer: `ws://127.0.0.1:${portOf(server.address())}`, send };
  },
};

export class RequestEnd {
  /** @type {End | undefined} */
  #end;
  /** @type {(text: string) => void} */
  #answered = () => undefined;
  #count = 0;
  /** The lines that have come since the last {@link read}. */
  #unread = 0;

  /**
   * @param {{ system: string, answers: boolean, broker: string, offer?: unknown }} given
   * @returns the offer for the asking end
   */
  async start({ system, answers, broker, offer }) {
    /** @type {Setup['got']} */
    const got = (text) => {
      if (answers && offer === undefined) return void this.#end?.send(text);
      this.#unread += 1;
      this.#answered(text);
    };
    this.#end = await SYSTEMS[system]?.({ got, offer, broker });
    return this.#end?.offer;
  }

  /** Sends requests, each after the answer to the last. @param {number} count @returns their times in µs, sorted */
  async ask(count) {
    const times = new Float64Array(count);
    for (let at = 0; at < count; at += 1) {
      const [text, sinceMs] = [String((this.#count += 1)).padEnd(TEXT_BYTES), nowMs()];
      const answer = await new Promise((resolve) => ((this.#answered = resolve), this.#end?.send(text)));
      times[at] = 1_000 * (nowMs() - sinceMs);
      if (answer !== text) throw new Error(`Request ${this.#count} got the answer to another.`);
    }
    return times.sort();
  }

  /** Keeps `window` calls open. @param {{ window: number, forMs: number }} load @returns the number of lines */
  async publish({ window, forMs }) {
    const [before, endMs] = [this.#count, nowMs() + forMs];
    const loop = async () => {
      while (nowMs() < endMs) await this.#end?.publish?.(String((this.#count += 1)).padEnd(TEXT_BYTES));
    };
    await Promise.all(Array.from({ length: window }, loop));
    return this.#count - before;
  }

  /** Waits for so many lines. @param {number} count */
  async read(count) {
    while (this.#unread < count) await new Promise((resolve) => (this.#answered = resolve));
    this.#unread -= count;
  }

  cpuMicros() {
    const { user, system } = process.cpuUsage();
    return user + system;
  }

  async stop() {
    await this.#end?.close?.();
  }
}

serve(new RequestEnd());
