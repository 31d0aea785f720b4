/** The types of `tabNode`: what `use` lends, and a room's calls in a tab. */
import * as z from 'zod';
import { defineMarks, tabNode, withGossip, type HearsayNode } from '../../../src/gossip.ts';

const tab = tabNode({ dir: 'room' });
const events = { line: z.string(), price: { schema: z.string(), reply: z.number() } };
const app = tab.run('room', withGossip({}, { events, presence: z.object({ name: z.string() }) }), { everyTab: true });

export async function calls(): Promise<number> {
  const id = await tab.id;
  await tab.pals.block(id);
  await tab.use((node) => node.pals.block(id)); // expect: TS2349
  await tab.use(({ pals }) => pals.part(id)); // expect: TS2349
  await app.use((running) => running.configure({ hops: 1 })); // expect: TS2349
  await tab.use((node: HearsayNode) => node.pals.invite());
  await app.present({ name: 'Ann' });
  await app.present({ x: 1 }); // expect: TS2353
  app.members$.subscribe(({ all }) => all.map(({ value }) => value.name.length));
  void tab.run('agent', withGossip({}, { marks: defineMarks({ line: z.string() }) })).members$; // expect: TS2339
  return app.ask(id, 'price', 'plums');
}
