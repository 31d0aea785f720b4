// One daemon of delivery-amid-faults.js. An agent counts each tip in its saved state. A second app gets the same tips
// under `handlers`, whose deliveries timers can overtake.
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';

const [[, { library, dir, log, port, config, handlingMs }]] = await once(process, 'message');
const { createNode, defineMarks, handlers, save, withGossip } = await import(library);

/** Synchronous, so that a note outlasts `kill -9`. */
const note = (entry) => appendFileSync(log, `${JSON.stringify(entry)}\n`);
const Tip = z.object({ number: z.int(), text: z.string() });
const marks = defineMarks({ tip: Tip });

const counter = {
  async onAgent(wire, sign) {
    const heard = marks.heard(wire, sign);
    if (heard?.mark !== 'tip') return undefined;
    const { number, text } = heard.data;
    note({ type: 'ran', number });
    await sleep(handlingMs);
    return ({ saved }) => save(`${number}`, { text, times: (saved.get(`${number}`)?.times ?? 0) + 1 });
  },
  onPeek: (_path, { saved }) => Object.fromEntries([...saved.keys()].map((key) => [key, saved.get(key).times])),
};
const reader = { onTip: ({ number }) => sleep(handlingMs).then(() => note({ type: 'got', number })) };

const node = await createNode({ dir, listen: `ws://127.0.0.1:${port}` });
const apps = [
  await node.run('counter', withGossip(counter, { marks, ...config })),
  await node.run(
    'reader',
    withGossip(handlers(reader, { tip: { receive: 'onTip' } }), { events: { tip: Tip }, ...config }),
  ),
];
note({ type: 'started' });
for (const app of apps) app.events$.subscribe(({ name }) => name === 'store-failed' && note({ type: name }));

/** Repeats a call that the disk refuses, with the same data. */
async function publish(app, tip) {
  for (;;) {
    try {
      return await app.publish('tip', tip);
    } catch (error) {
      if (error.code !== 'HEARSAY_STORE_FAILED') throw error;
      note({ type: 'rejected', number: tip.number });
      await sleep(300);
    }
  }
}

const commands = {
  invite: () => node.pals.invite(),
  redeem: (link) => node.pals.redeem(link),
  online: () => Math.min(...apps.map(({ status }) => status.online.length)),
  times: () => apps[0].peek('/'),
  async publish(tips) {
    await Promise.all(apps.flatMap((app) => tips.map((tip) => publish(app, tip))));
  },
};
process.on('message', async ([command, given]) => process.send([await commands[command](given)]));
process.on('SIGTERM', () => node.close().then(() => process.exit()));
process.on('disconnect', () => process.exit());
process.send([node.id]);
