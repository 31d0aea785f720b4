/**
 * Five friends, each in their own process, are pals in a chain: ann - bob - cat - dan - eve. The demo shows how far
 * their messages travel. It ends with exit code 1 if one of them reaches the wrong friends.
 */
import { join } from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { inScratchDir } from '../scratch-dir.ts';
import { Friend } from './friends.ts';
import { verdict, type Row } from './verdict.ts';

const NAMES = ['ann', 'bob', 'cat', 'dan', 'eve'] as const;
type Name = (typeof NAMES)[number];
type Friends = Readonly<Record<Name, Friend>>;

const FRIEND = fileURLToPath(new URL('friend.js', import.meta.url));
const print = (text: string): void => console.log(text);

const rows: Row[] = [];

await inScratchDir(async (dir) => {
  const friends = Object.fromEntries(NAMES.map((name) => [name, new Friend(name, join(dir, name), FRIEND)])) as Friends;
  const all = Object.values(friends);
  try {
    await introduce(friends);
    await twoHops(friends);
    await fourHops(friends);
    await restart(friends);
    await parting(friends);
    // One at a time, so that the others still get a friend's last messages.
    for (const friend of all) await friend.stop();
    const { ok, table } = verdict(rows, new Map(all.map(({ name, heard }) => [name, heard])));
    print(['\nHow often each line was heard:', ...table].join('\n  '));
    print(ok ? '\nEverything worked as it should.' : '\nSomething went wrong.');
    process.exitCode = ok ? 0 : 1;
  } catch (error) {
    print(`\nThe demo failed: ${error instanceof Error ? error.message : String(error)}`);
    process.exitCode = 1;
  } finally {
    await Promise.all(all.map((friend) => friend.kill()));
  }
});

async function introduce(friends: Friends): Promise<void> {
  print('Five friends start, each in their own process.');
  await Promise.all(Object.values(friends).map((friend) => friend.start()));
  for (const [index, name] of NAMES.entries()) {
    const before = NAMES[index - 1];
    if (before === undefined) continue;
    await friends[name].ask('redeem', await friends[before].ask('invite'));
    print(`  ${name} accepts ${before}'s invite: now they are pals`);
  }
}

async function twoHops(friends: Friends): Promise<void> {
  print('\nWith 2 hops, a line reaches pals and their pals.');
  await say(friends, 'ann', 'two hops', ['bob', 'cat']);
  await say(friends, 'cat', 'cat was here', ['ann', 'bob', 'dan', 'eve']);
}

async function fourHops(friends: Friends): Promise<void> {
  print('\nAnn raises her hops to 4 while her app is running.');
  await friends.ann.ask('hops', '4');
  await say(friends, 'ann', 'four hops', ['bob', 'cat', 'dan', 'eve']);
}

async function restart(friends: Friends): Promise<void> {
  const { ann, bob, cat } = friends;
  const before = bob.heard.length;
  print(`\nBob has heard ${before} lines. His process is killed, and starts again.`);
  await bob.kill();
  await Promise.all([ann.repeatsLinesTo(bob.id), cat.repeatsLinesTo(bob.id), bob.start()]);
  if (bob.remembered < before) throw new Error(`bob heard ${before} lines and remembers ${bob.remembered}`);
  print(
    `  he remembers ${bob.remembered} lines: ann and cat send him their latest again, and he hears none of them twice`,
  );
  await say(friends, 'ann', 'welcome back', ['bob', 'cat', 'dan', 'eve']);
  await say(friends, 'cat', 'glad you are here', ['ann', 'bob', 'dan', 'eve']);
}

async function parting(friends: Friends): Promise<void> {
  const { cat, dan } = friends;
  print('\nDan is no longer a pal of Cat.');
  await Promise.all([cat.kickedBy(dan.id), dan.ask('part', cat.id)]);
  await say(friends, 'ann', 'where is dan?', ['bob', 'cat']);
  await say(friends, 'cat', 'gone', ['ann', 'bob']);
  await say(friends, 'eve', 'here with me', ['dan']);
}

/**
 * Sends a line and waits until it has reached everybody it should. The verdict at the end shows whether it reached
 * others too.
 */
async function say(friends: Friends, by: Name, line: string, reach: readonly Name[]): Promise<void> {
  rows.push({ line, by, reach });
  await friends[by].ask('say', line);
  await Promise.all(reach.map((name) => friends[name].hears(line)));
  print(`  ${by}: "${line}" → ${reach.join(', ')}`);
}
