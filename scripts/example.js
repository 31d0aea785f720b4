// Runs a built example: npm run example -- rumors --dir ./ann
import { existsSync, readdirSync } from 'node:fs';
import process, { argv, exit } from 'node:process';

const SHOWS = {
  'three-friends': 'Start here: a wrapped handler among three nodes, with a change of trust and a restart.',
  'wrap-existing-agent': 'An object with handlers, a class and an agent are shared as they are.',
  'card-game': 'A dealer sends private hands between public moves.',
  room: 'A web page that anybody with its link can enter: who is there, a chat, and pointers.',
  'trust-at-runtime': '`hops`, `hear` and `tell` change while an app runs.',
  'replay-after-restart': 'The seen-set stops repeats after a restart, and moves to another machine.',
  rumors: 'Rumors at a terminal, for your pals and their pals.',
  'thousand-friends': 'An app runs for a thousand simulated people, half of whom are away.',
  chat: 'An end-to-end encrypted group chat at a terminal.',
  face: "Friends' photos travel in a group, and show on a page.",
  'shopping-list': 'A list that friends edit in their browsers, also offline.',
  'publish-subscribe': 'Bytes on an open topic, with two readers and its events.',
  'topic-counter': 'Counts in a topic, and prints the numbers of others.',
  'bridge-one-way': 'A bridge filters and maps the messages of one topic into another.',
  'bridge-both-ways': 'Two bridges make a loop, and each message still arrives once.',
  'behind-a-relay': 'A libp2p relay joins two nodes that nobody can dial.',
};

const [name] = argv.splice(2, 1);
const folder = new URL('../build/examples/', import.meta.url);
const names = readdirSync(folder).filter((each) => existsSync(new URL(`${each}/main.js`, folder)));
if (!names.includes(name)) {
  console.error(`usage: npm run example -- <${names.join('|')}> [options]\n`);
  for (const [each, shows] of Object.entries(SHOWS)) console.error(`  ${each.padEnd(22)}${shows}`);
  exit(2);
}
const { main } = await import(new URL(`${name}/main.js`, folder).href);
try {
  await main((line) => console.log(line));
} catch (error) {
  console.error(error.code === undefined ? error : `${error.code}: ${error.message}`);
  process.exitCode = 1;
}
