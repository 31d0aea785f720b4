// The syncs and the time of `publish` in a page of Chromium: npm run bench -- page-syncs --syncs real
import { median } from '../lib/statistics.js';
import { countSyncs } from '../lib/syncs.js';
import { openTab } from '../lib/tab.js';

const TURNS = 7;
/** Each with the rounds of a turn, and the calls that a round opens at once. */
const LOADS = /** @type {const} */ ([
  ['one awaited call', 50, 1],
  ['a burst of 500', 1, 500],
]);

const tab = await openTab(`
  import { createNode, withGossip } from 'hearsay';
  const started = createNode({ dir: 'page' }).then((node) => node.run('lines', withGossip({}, { events: { line: String } })));
  let sent = 0;
  globalThis.publish = async (rounds, calls) => {
    const [app, sinceMs] = [await started, performance.now()];
    for (let round = 0; round < rounds; round += 1)
      await Promise.all(Array.from({ length: calls }, () => app.publish('line', String((sent += 1)).padEnd(100))));
    return (performance.now() - sinceMs) / rounds;
  };`);
if (tab === undefined) throw new Error('No Chromium starts here.');

console.log('| load | ms | syncs |\n|---|--:|--:|');
for (const [name, rounds, calls] of LOADS) {
  await tab.call('publish', rounds, calls);
  const [times, syncs] = [/** @type {number[]} */ ([]), /** @type {number[]} */ ([])];
  for (let turn = 0; turn < TURNS; turn += 1) {
    const syncsEach = countSyncs();
    times.push(await tab.call('publish', rounds, calls));
    syncs.push(syncsEach(rounds) ?? NaN);
  }
  console.log(`| ${name} | ${median(times).toFixed(1)} | ${median(syncs).toFixed(2)} |`);
}
await tab.close();
