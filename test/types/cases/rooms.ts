// A member's value and a request's reply have the types of their schemas.
import * as z from 'zod/mini';
import { args, handlers, withGossip, type EventsApp, type HearsayNode, type PeerId } from '../../../src/gossip.ts';
import * as full from '../../../src/index.ts';

declare const node: HearsayNode, fullNode: full.HearsayNode, id: string;
const presence = z.object({ name: z.string(), seat: z.pipe(z.string(), z.transform(Number)) });
const events = {
  line: z.string(),
  price: { schema: z.string(), reply: z.number() },
  add: { schema: args(z.number(), z.number()), reply: z.number() },
};
const shop = {
  priceOf: async (fruit: string, { by }: { by: PeerId }) => fruit.length + by.length,
  nameOf: (fruit: string) => fruit,
};

const app = await node.run('shop', withGossip(handlers(shop, { price: { receive: 'priceOf' } }), { events, presence }));
await app.present({ name: 'Ann', seat: '1' });
await app.present({ name: 'Ann', seat: 1 }); // expect: TS2322
app.members$.subscribe(({ all }) => all.map(({ value }) => value.seat satisfies number));
void ((await app.ask(id, 'price', 'plums')) satisfies number);
void ((await app.ask(id, 'add', [1, 2], { signal: AbortSignal.abort() })) satisfies number);
await app.ask(id, 'price', 1); // expect: TS2345
await app.ask(id, 'line', 'hello'); // expect: TS2345
await app.publish('price', 'plums'); // expect: TS2345
app.events$.subscribe(({ name, value }) => name === 'stranded' && value === 'member-unreached');
app.events$.subscribe(({ name, value }) => name === 'stranded' && value === 'member-unreachd'); // expect: TS2367
withGossip(handlers(shop, { price: { receive: 'nameOf' } }), { events }); // expect: TS2769
withGossip({}, { events: { price: { schema: z.string(), replay: z.number() } } }); // expect: TS2769

export const named: EventsApp<typeof events, typeof presence> = app;
export const publish = <M extends keyof typeof events>(mark: M, data: full.MarkInput<typeof events, M>) =>
  named.publish(mark, data);
export const loose: EventsApp<typeof events> = app;

const fullApp = await fullNode.run('shop', full.withGossip({}, { events, presence }));
fullApp.members$.subscribe(({ joined }) => joined.map(({ value }) => value.name satisfies string));
void ((await fullApp.ask(id, 'price', 'plums')) satisfies number);
