// One daemon of delivery.js: shares the bans of an unchanged rate limiter, and notes what it has sent and received.
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import process from 'node:process';
import { RateLimiterMemory } from 'rate-limiter-flexible';
import { firstValueFrom, tap } from 'rxjs';
import * as z from 'zod';

const [[, { library, dir, log, port, relay, hops, bootstrap = [], backup }]] = await once(process, 'message');
const { args, createNode, handlers, withGossip } = await import(library);

/** Synchronous, so that a note outlasts `kill -9`. */
const note = (entry) => appendFileSync(log, `${JSON.stringify({ ...entry, atMs: Date.now() })}\n`);
/** A key is `<author> <number>` and padding. An unban has the number after that of its ban. */
function callOf({ mark, data: [key] }) {
  const [author, number] = key.split(' ', 2);
  return { author, number: Number(number) + Number(mark === 'unban') };
}

const limiter = new RateLimiterMemory({ points: 1, duration: 1 });
const node = await createNode({
  dir,
  listen: `ws://127.0.0.1:${port}`,
  bootstrap,
  ...(relay && { keepers: [relay], outbox: true }),
  ...(backup && { backup }),
});
note({ type: 'started' });
const app = await node.run(
  'bans',
  withGossip(handlers(limiter, { ban: 'block', unban: 'delete' }), {
    events: { ban: args(z.string(), z.number()), unban: args(z.string()) },
    hops,
    incoming: tap((message) => note({ type: 'got', ...callOf(message) })),
  }),
);
// The previous release has no such call.
if (backup) await node.me.confirmRestore?.();
app.published$.subscribe((message) => note({ type: 'acknowledged', ...callOf(message) }));
app.events$.subscribe(({ name, count, peer, value }) => {
  if (name === 'missed' || name === 'lagged') note({ type: 'lost', count, peer });
  if (name === 'stranded') note({ type: 'stranded', count, peer, value });
});

const commands = {
  invite: () => node.pals.invite(),
  redeem: (link) => node.pals.redeem(link),
  // The wait outlasts the process, whose close rejects the call.
  redeemLater: (link) => void node.pals.redeem(link, { wait: true }).catch(() => undefined),
  pals: ([method, ...given]) => node.pals[method](...given),
  configure: (change) => app.configure(change),
  backup: () => node.me.backup(),
  remove: (device) => node.me.remove(device),
  status: () => app.status,
  /** Resolves with the acknowledgement, so that the next command comes after the call. */
  async ban(key) {
    const published = firstValueFrom(app.published$);
    await limiter.block(key, 3_600);
    await published;
  },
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
process.send([node.id]);
