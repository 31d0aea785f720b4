/** Claim: an app's `publish`, `configure`, and declared `poke` and `peek` are typed, also under `withGossip`. */
import * as z from 'zod';
import { defineAgent, defineMarks, save, withGossip, type HearsayNode } from '../../../src/index.ts';

declare const node: HearsayNode;
const marks = defineMarks({ tip: z.object({ film: z.string() }) });
const counter = defineAgent({
  pokes: { add: z.number(), name: z.string(), clear: z.undefined() },
  peeks: { '/count': ({ saved }) => Number(saved.get('count')) },
  onPoke: ({ mark, data }) => (mark === 'add' ? save('count', data.toFixed()) : undefined),
});
defineAgent({ pokes: { add: z.number() }, onPoke: ({ data }) => save('n', data.length) }); // expect: TS2339

const plain = await node.run('counter', counter);
await plain.poke('add', 1);
await plain.poke('clear');
plain.peek('/count').toFixed();
await plain.poke('ad', 1); // expect: TS2345
await plain.poke('add', 'one'); // expect: TS2345
await plain.poke('add'); // expect: TS2554
plain.peek('/cuont'); // expect: TS2345
await plain.configure({ hops: 2 }); // expect: TS2339

const app = await node.run('tips', withGossip(counter, { marks }));
await app.publish('tip', { film: 'Stalker' }, 1);
await app.configure({ hops: 2, hear: 'targets' });
app.peek('/count').toFixed();
await app.poke('ad', 1); // expect: TS2345
await app.publish('tpi', { film: 'Stalker' }); // expect: TS2345
await app.publish('tip', { flim: 'Stalker' }); // expect: TS2353
await app.configure({ hear: 'frends' }); // expect: TS2322
await app.configure({ hop: 2 }); // expect: TS2561

const undeclared = await node.run('any', withGossip({ onPoke: () => undefined }, { marks }));
await undeclared.poke('anything', 1);
await node.run('any', counter, { hops: 2 }); // expect: TS2769
