// The types that a program writes for itself fit those of hearsay.
import * as z from 'zod';
import {
  args,
  defineMarks,
  handlers,
  withGossip,
  type EventsApp,
  type HearsayNode,
  type PeerId,
} from '../../../src/index.ts';
import type * as core from '../../../src/gossip.ts';

declare const node: HearsayNode;
declare const coreNode: core.HearsayNode;
const line = { schema: z.string(), signed: true } as const;
const events = { line, move: args(z.string(), z.number()), ping: z.null() };

// An id that the program holds as a string. The call checks it.
declare const by: string;
await node.pals.block(by);
await node.pals.unblock(by);
await node.pals.block({ by }); // expect: TS2345

const app: EventsApp<typeof events> = await node.run('game', withGossip({}, { events }));
const coreApp: core.EventsApp<typeof events> = await coreNode.run('game', withGossip({}, { events }));
await app.publish('move', ['rook', 4]);
await coreApp.publish('move', ['rook', '4']); // expect: TS2322

app.received$.subscribe((heard) => {
  if (heard.mark === 'line') void (heard.by satisfies PeerId);
  else void (heard.by satisfies PeerId); // expect: TS1360
});
const agent = await node.run('lines', withGossip({}, { marks: defineMarks({ line }) }));
agent.received$.subscribe((heard) => heard.mark === 'line' && (heard.by satisfies PeerId));

// The test of these cases also reads this error's text.
const target = handlers({ onLine: (text: number) => text }, { line: { receive: 'onLine' } });
withGossip(target, { events }); // expect: TS2769
