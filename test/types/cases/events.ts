// Types flow from `events` into the operators and `received$`, and each form refuses what is not its own.
import { EventEmitter } from 'node:events';
import { EventEmitter as StrictEmitter } from 'eventemitter3';
import { filter, map, pipe, Subject, throttleTime } from 'rxjs';
import * as z from 'zod';
import {
  args,
  defineMarks,
  tabNode,
  withGossip,
  type AgentEvent,
  type EmitterOf,
  type EventPort,
  type EventSchemas,
  type GossipOptions,
  type HearsayNode,
  type Incoming,
  type MarkedData,
  type MarkOf,
  type MarkOutput,
  type MarkSchemas,
  type Outgoing,
} from '../../../src/index.ts';

declare const node: HearsayNode;
const emitter = new EventEmitter();
const events = { chat: z.string() };
const marks = defineMarks({ note: z.string() });

const chat = await node.run(
  'chat',
  withGossip(emitter, {
    events,
    outgoing: pipe(
      filter(({ data }) => !data.startsWith('/')),
      throttleTime(200),
    ),
    incoming: map((message) => ({ ...message, data: message.data.trim() })),
    accept: ({ src, data }) => src.length > data.length,
  }),
);
chat.received$.subscribe(({ data }) => data.toUpperCase());
chat.explain((await chat.publish('chat', 'hi')) ?? '');
export const published: Promise<void> = chat.publish('chat', 'hi');

const game = await node.run(
  'game',
  withGossip(new EventTarget(), {
    events: { move: args(z.string(), z.number()), score: { schema: z.number(), signed: true } },
    accept: (message) => message.mark === 'move' || message.by.length > message.data,
  }),
);
game.received$.subscribe((message) => message.mark === 'move' && message.data[1].toFixed());
withGossip(new Subject<{ mark: 'chat'; data: string } | { mark: 'local'; data: number }>(), { events });
withGossip(
  { subscribe: (send) => send({ mark: 'chat', data: '' }), next: ({ data }) => data.trim(), echoes: false },
  { events },
);
withGossip({ subscribe() {}, next() {} }, { events }); // expect: TS2769
withGossip({}, { marks, outgoing: filter(({ data }) => data.length > 0) });
withGossip({}, { ...({} as Partial<GossipOptions>), marks });

withGossip(emitter, { events, outgoing: filter(({ data }) => data.isEmpty) }); // expect: TS2339
void game.publish('move', ['rook']); // expect: TS2345
withGossip(emitter, { events, hopz: 2 }); // expect: TS2769
withGossip(emitter, { events, marks }); // expect: TS2769
withGossip(emitter, { marks }); // expect: TS2769
withGossip({ lines: [] }, { events }); // expect: TS2769
withGossip(new Set<string>(), { methods: { add: z.string() }, accept: () => true }); // expect: TS2769

// An app without an object.
const bare = await node.run(
  'bare',
  withGossip({}, { events: { ...events, by: { schema: z.number(), signed: true } } }),
);
bare.received$.subscribe((event) => (event.mark === 'chat' ? event.data.trim() : event.data.toFixed()));
void bare.publish('chat', 1); // expect: TS2345
const inTab = tabNode({ dir: 'bare' }).run('bare', withGossip({}, { events, accept: ({ data }) => data.length > 0 }));
inTab.received$.subscribe(({ data }) => data.trim());
void inTab.publish('talk', ''); // expect: TS2345
declare const instance: Map<string, string>;
withGossip(instance, { events }); // expect: TS2769

// A wrapper names its own events with a prefix.
export const own: AgentEvent = { name: `wrapper:${String('full')}` };

// A table of events may stand in a variable, and serves as the argument of each type.
const table = { move: args(z.string(), z.number()), score: { schema: z.number(), signed: true } };
const port: EventPort<typeof table> = {
  subscribe: (send) => send({ mark: 'score', data: 1, hops: 1 }),
  next: (event) => (event.mark === 'move' ? event.data[1] : event.data).toFixed() + event.src,
  echoes: false,
};
withGossip(port, { events: table, accept: (event: Incoming<typeof table>) => event.by !== undefined });
export const moved: Outgoing<typeof table> = { mark: 'move', data: ['rook', 'four'] }; // expect: TS2322

// The types also take a message, or a type parameter.
export const plain: EventPort<{ mark: 'chat'; data: string }> = {
  subscribe() {},
  next: ({ data }) => data.trim(),
  echoes: false,
};
export const wider: EventPort = plain;
export function tapped<R>(inner: EventPort<R>, first: R, log: (event: R) => void): EventPort<R> {
  inner.next(first);
  return { subscribe: (send) => inner.subscribe(send), next: (event) => log(event), echoes: inner.echoes };
}
export const markOf = <R extends MarkedData>(): EventPort<R> => ({
  subscribe() {},
  next: ({ mark }) => mark.trim(),
  echoes: false,
});
export const asPort = <R>(subject: Subject<R> & { echoes: true }): EventPort<R, R> => subject;
declare function firstOf<R>(from: EventPort<R>): R;
firstOf({ subscribe() {}, next: (event: { mark: 'chat'; data: string }) => event, echoes: false }).data.trim();
export const dataOf = <S extends MarkSchemas>(event: Incoming<S>): MarkOutput<S, MarkOf<S>> => event.data;
export const shared = <E extends EventSchemas>(target: EventPort, all: E) => withGossip(target, { events: all });

// A typed emitter is checked on request.
new EventEmitter<{ move: [string, number]; score: [number]; local: [] }>() satisfies EmitterOf<typeof table>;
emitter satisfies EmitterOf<typeof table>;
new EventEmitter<{ chat: [number] }>() satisfies EmitterOf<typeof events>; // expect: TS1360
new StrictEmitter<{ talk: [string] }>() satisfies EmitterOf<typeof events>; // expect: TS1360
