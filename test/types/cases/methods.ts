/** Claim: `methods` and `app.call` follow the object's own types. */
import * as z from 'zod';
import { withGossip, type HearsayNode, type PeerId } from '../../../src/index.ts';

declare const node: HearsayNode;
declare const tips: {
  readonly size: number;
  add(tip: { film: string }): void;
  move(from: number, to: number): void;
  vote(film: string, by: PeerId): void;
  clear(): void;
  list(): string[];
  load(films: string[]): void;
};
const tip = z.object({ film: z.string() });

withGossip(tips, { methods: { add: tip, ad: tip } }); // expect: TS2769
withGossip(tips, { methods: { add: z.number() } }); // expect: TS2769
withGossip(tips, { methods: { size: z.number() } }); // expect: TS2769
withGossip(tips, { methods: { move: z.number() } }); // expect: TS2769
withGossip(tips, { methods: { vote: z.string() } }); // expect: TS2769
withGossip(tips, { methods: { vote: z.string() }, by: true });
withGossip(tips, { methods: { add: tip }, snapshot: { save: () => tips.list(), load: (films) => tips.load(films) } });

const app = await node.run('tips', withGossip(tips, { methods: { add: tip, clear: z.undefined() } }));
await app.call.add({ film: 'Stalker' });
await app.call.clear();
await app.call.add({ flim: 'Stalker' }); // expect: TS2353
await app.call.add(); // expect: TS2554
await app.call.move(1); // expect: TS2339
app.received$.subscribe((call) => call.mark === 'add' && call.data.film.length);
app.received$.subscribe((call) => call.mark === 'add' && call.data.flim); // expect: TS2339
