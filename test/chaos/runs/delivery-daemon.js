// One daemon of delivery.js: shares the bans of an unchanged rate limiter, and notes what it has sent and received.
import { appendFileSync } from 'node:fs';
import process from 'node:process';
import { RateLimiterMemory } from 'rate-limiter-flexible';
import { tap } from 'rxjs';
import * as z from 'zod';

const { library, dir, port, relay } = JSON.parse(process.argv[2]);
const { args, createNode, handlers, withGossip } = await import(library);

/** Synchronous, so that a note outlasts `kill -9`. */
const note = (entry) => appendFileSync(`${dir}.jsonl`, `${JSON.stringify(entry)}\n`);
/** A key is `<author> <number>` and padding. An unban has the number after that of its ban. */
function callOf({ mark, data: [key] }) {
  const [author, number] = key.split(' ', 2);
  return { author, number: Number(number) + Number(mark === 'unban') };
}

const limiter = new RateLimiterMemory({ points: 1, duration: 1 });
const node = await createNode({ dir, listen: `ws://127.0.0.1:${port}`, keepers: [relay], outbox: true });
const app = await node.run(
  'bans',
  withGossip(handlers(limiter, { ban: 'block', unban: 'delete' }), {
    events: { ban: args(z.string(), z.number()), unban: args(z.string()) },
    hops: 2,
    incoming: tap((message) => note({ type: 'got', ...callOf(message) })),
  }),
);
app.published$.subscribe((message) => note({ type: 'acknowledged', ...callOf(message) }));
app.events$.subscribe(({ name, count, reason }) => {
  if (name === 'missed' || name === 'lagged') note({ type: 'lost', count, reason });
});

const commands = {
  invite: () => node.pals.invite(),
  redeem: (link) => node.pals.redeem(link),
  status: () => app.status,
  async call(keys) {
    for (const [name, bytes] of keys) {
      const key = name.padEnd(bytes);
      await limiter.block(key, 3_600);
      await limiter.delete(key);
    }
  },
};
process.on('message', async ([command, given]) => process.send([await commands[command](given)]));
process.on('SIGTERM', () => node.close().then(() => process.exit()));
process.on('disconnect', () => process.exit());
process.send([]);
