/** One end of a conversation through each of hearsay's interfaces. This file runs in Node and in a page. */
import { EventEmitter } from 'events';
import { defineMarks, handlers, withGossip } from 'hearsay';
import { zustandState } from 'hearsay/stores';
import { concatMap, filter, firstValueFrom, Subject } from 'rxjs';
import * as z from 'zod';
import { createStore } from 'zustand/vanilla';
import { INPUTS } from './interface-inputs.js';

/**
 * @typedef {{ from: string, n: number, body: unknown }} Message
 * @typedef {{ node: any, id: string, peer: string }} Side A node or a `tabNode`, its id, and that of the other end
 * @typedef {{ form: string, input: string, name: string, url: string, link?: string | undefined }} Cell
 * @typedef {Side & Cell & { schema: z.ZodType<any>, hear: (message: any) => void }} Place
 * @typedef {{ send: (message: Message) => unknown, app: any, isReady?: () => Promise<unknown>, link?: string }} End
 */

const OPEN = { hear: 'anybody', tell: 'anybody' };
/** These run between two strangers, and the others between two friends. */
export const AMONG_STRANGERS = ['open network', 'private line', 'ask'];

/** @param {Place} place @param {any} target @param {object} options @returns {Promise<any>} */
async function run({ node, name }, target, options) {
  const app = await node.run(name, withGossip(target, /** @type {any} */ (options)));
  await app.ready;
  return app;
}

/** @param {(place: Place) => object} ruleOf @param {object} options @returns {(place: Place) => Promise<End>} */
function throughHandlers(ruleOf = () => ({}), options = {}) {
  return async (place) => {
    const chat = { send: (/** @type {Message} */ message) => message, hear: place.hear };
    const events = { m: { schema: place.schema, ...ruleOf(place) } };
    const app = await run(place, handlers(chat, { m: { send: 'send', receive: 'hear' } }), { events, ...options });
    return { app, send: (message) => chat.send(message) };
  };
}

/** @param {Place} place */
const toPeer = ({ peer }) => ({ audience: () => ({ to: [{ person: peer }] }) });
const later = () => concatMap(async (/** @type {{ data: object }} */ all) => ({ ...all, data: { ...all.data } }));

/** @param {End} end @returns {End} */
function inRoom(end) {
  end.app.present(true);
  const isFull = filter((/** @type {{ all: unknown[] }} */ { all }) => all.length > 1);
  return { ...end, isReady: () => firstValueFrom(end.app.members$.pipe(isFull)) };
}

/** @type {Record<string, (place: Place) => Promise<End>>} */
export const FORMS = {
  /** The baseline: JSON, or bytes as they are, with the same schema at both ends. */
  async WebSocket({ url, name, peer, schema, hear }) {
    const socket = Object.assign(new WebSocket(`${url}/${name}`), { binaryType: 'arraybuffer' });
    let n = 0;
    socket.onmessage = ({ data }) =>
      hear(
        schema.parse(typeof data === 'string' ? JSON.parse(data) : { from: peer, n: n++, body: new Uint8Array(data) }),
      );
    await new Promise((resolve) => (socket.onopen = resolve));
    const send = (/** @type {Message} */ message) => {
      const { body } = schema.parse(message);
      socket.send(body instanceof Uint8Array ? body : JSON.stringify(message));
    };
    return { app: socket, send, isReady: async () => undefined };
  },
  handlers: throughHandlers(),
  async emitter(place) {
    const emitter = new EventEmitter().on('m', place.hear);
    const app = await run(place, emitter, { events: { m: place.schema } });
    return { app, send: (message) => emitter.emit('m', message) };
  },
  async Subject(place) {
    /** @type {Subject<{ mark: string, data: Message }>} */
    const subject = new Subject();
    subject.subscribe(({ data }) => place.hear(data));
    const app = await run(place, subject, { events: { m: place.schema } });
    return { app, send: (data) => subject.next({ mark: 'm', data }) };
  },
  async adapter(place) {
    const sent = new Subject();
    const next = (/** @type {{ data: Message }} */ { data }) => place.hear(data);
    const port = { subscribe: sent.subscribe.bind(sent), next, echoes: false };
    const app = await run(place, port, { events: { m: place.schema } });
    return { app, send: (data) => sent.next({ mark: 'm', data }) };
  },
  async publish(place) {
    const app = await run(place, {}, { events: { m: place.schema } });
    app.received$.subscribe((/** @type {{ data: Message }} */ { data }) => place.hear(data));
    return { app, send: (message) => app.publish('m', message) };
  },
  async agent(place) {
    const marks = defineMarks({ m: place.schema });
    /** @type {import('hearsay').Agent} */
    const agent = {
      onPoke: ({ data }) => marks.invent('m', data),
      onAgent(wire, sign) {
        const heard = marks.heard(wire, sign);
        if (heard !== undefined) place.hear(heard.data);
      },
    };
    const app = await run(place, agent, { marks });
    return { app, send: (message) => app.poke('say', message) };
  },
  operators: (place) => throughHandlers(undefined, { outgoing: later(), incoming: later() })(place),
  audience: throughHandlers(toPeer),
  signed: throughHandlers(() => ({ signed: true })),
  pass: throughHandlers(undefined, { pass: true, hops: 2 }),
  'open network': throughHandlers(undefined, OPEN),
  'private line': (place) => throughHandlers(toPeer, { ...OPEN, presence: z.boolean() })(place).then(inRoom),
  async ask(place) {
    const target = handlers({ answer: (/** @type {Message} */ message) => (place.hear(message), true) }, ASKED);
    const events = { m: { schema: place.schema, reply: z.boolean() } };
    const app = await run(place, target, { ...OPEN, events, presence: z.boolean() });
    return inRoom({ app, send: (message) => app.ask(place.peer, 'm', message) });
  },
  item: throughHandlers(() => ({ signed: true, key: 'n', ttlMs: 3_600_000 })),
  async class(place) {
    const options = { inPlace: true, methods: { add: place.schema }, reset() {}, existing: 'discard', hops: 1 };
    const ledger = { add: place.hear };
    return { app: await run(place, ledger, options), send: (message) => ledger.add(message) };
  },
  async store(place) {
    const store = createStore(() => ({ list: /** @type {Message[]} */ ([]) }));
    store.subscribe(({ list }, before) => list.slice(before.list.length).forEach(place.hear));
    const options = { state: zustandState({ list: [] }), schemas: { 'list.*': place.schema }, hops: 1 };
    const app = await run(place, store, options);
    return { app, send: (message) => store.setState(({ list }) => ({ list: [...list, message] })) };
  },
  async group({ node, name, link, schema, hear }) {
    const join = (/** @type {any} */ own) => (link === undefined ? own.group(name) : own.accept(link));
    const group = await (node.use?.(join) ?? join(node));
    group.messages$.subscribe((/** @type {{ data: unknown }} */ { data }) => hear(schema.parse(data)));
    const send = (/** @type {Message} */ message) => (schema.parse(message), group.send(message));
    return { app: group, send, link: link ?? (await group.invite()), isReady: async () => undefined };
  },
};
const ASKED = /** @type {const} */ ({ m: { receive: 'answer' } });

/**
 * @param {Side} side @param {Cell} cell
 * @param {() => void} onBurst runs in a task of its own, once a whole burst of the other end has arrived
 */
export async function openEnd(side, cell, onBurst) {
  const { schema: inner, body, burst } = INPUTS[cell.input] ?? unknown(cell.input);
  const heard = new Set();
  const { port1, port2 } = new MessageChannel();
  port1.onmessage = onBurst;
  const hear = (/** @type {Message} */ { from, n }) => {
    if (from !== side.id && !heard.has(n) && heard.add(n).size % burst === 0) port2.postMessage(undefined);
  };
  const schema = z.object({ from: z.string(), n: z.int(), body: inner });
  const { app, send, link, isReady } = await (FORMS[cell.form] ?? unknown(cell.form))({
    ...side,
    ...cell,
    schema,
    hear,
  });
  const hasPeer = filter((/** @type {{ online: unknown[] }} */ { online }) => online.length > 0);
  let n = 0;
  return {
    link,
    isReady: isReady ?? (() => firstValueFrom(app.status$.pipe(hasPeer))),
    sendBurst: () => Promise.all(Array.from({ length: burst }, () => send({ from: side.id, n: n++, body }))),
    close: () => (port1.close(), app.close()),
  };
}

/** @param {string} name @returns {never} */
function unknown(name) {
  throw new RangeError(`There is no form or input "${name}".`);
}
