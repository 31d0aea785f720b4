// Starts a relay that is also the boards' keeper, and Vite's dev server. Both listen on this machine only.
import { createNode } from 'hearsay';
import { createServer } from 'vite';

await createNode({
  dir: './relay-data',
  listen: 'ws://127.0.0.1:7700',
  relay: 'anybody',
  storeForAnybody: { maxBytes: 2 ** 28 },
});
const vite = await createServer({ server: { watch: { ignored: ['**/relay-data/**'] } } });
await vite.listen();
vite.printUrls();
