// A process of rooms.js inside a network namespace: the nodes of one home, or the relay's servers.
//   arguments: `home` or `site`, the checkout that it runs, and a folder
//   in:  [name, ...arguments], one call at a time
//   out: { result } or { error } for each, and first for its own start
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import process, { argv } from 'node:process';
import { pathToFileURL } from 'node:url';
import { membersOf } from './rooms-members.js';
import { siteOf } from './rooms-site.js';

const [, , role, build, dir] = argv;
const { bin, exports } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8'));
const calls =
  role === 'site'
    ? siteOf(join(build, bin.hearsay), dir)
    : membersOf(await import(pathToFileURL(join(build, exports['.'].node)).href), join(dir, 'node'));

process.on('disconnect', () => process.exit(1));
process.on('message', async ([name, ...args]) => {
  try {
    process.send({ result: await calls[name](...args) });
  } catch (error) {
    process.send({ error: String(error.stack) });
  }
});
process.send({});
