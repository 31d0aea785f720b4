// Shows examples/lend on three phones in one page, also on a fresh clone: npm run phones [port]
import process from 'node:process';
import { installIfNeeded } from './install-if-needed.js';

const [port = '7720', ...others] = process.argv.slice(2);
if (!/^\d+$/.test(port) || Number(port) > 65_535 || others.length > 0) {
  console.error('usage: npm run phones [port]');
  process.exit(2);
}
installIfNeeded();
const { servePhones } = await import('../examples/phones/serve.mjs');
await servePhones(Number(port));
