/** Runs the rumors example as people do: in real processes, with typed input. */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { parseInvite } from '../../src/pals/invite-link.ts';
import { spawnModule, type Running } from '../support/child.ts';

let dir: string;
beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hearsay-rumors-'));
});
afterAll(async () => {
  await rm(dir, { recursive: true });
});

/** Does the same as `npm run example -- rumors --dir …`. */
function terminal(name: string, ...args: string[]): Running {
  return spawnModule('scripts/example.js', ['rumors', '--dir', join(dir, name), ...args]);
}

async function inviteOf(one: Running): Promise<string> {
  return (await one.line((line) => line.startsWith('invite: '))).slice('invite: '.length);
}

const shows = (one: Running, text: string): Promise<string> => one.line((line) => line === text);
const starts = (one: Running, text: string): Promise<string> => one.line((line) => line.startsWith(text));

/** The rumors of others that it has printed. */
const heardBy = (one: Running): string[] =>
  one.output.filter((line) => line.startsWith('» ')).map((line) => line.slice(2));

/** Types `/latest` and reads `count` lines. */
async function latestOf(one: Running, count: number): Promise<string[]> {
  one.write('/latest');
  const lines: string[] = [];
  while (lines.length < count) lines.push((await starts(one, '  ')).trim());
  return lines;
}

/** Starts three friends. Cat is a pal of Bob only. */
async function three(prefix: string): Promise<[Running, Running, Running]> {
  const ann = terminal(`${prefix}-ann`);
  const bob = terminal(`${prefix}-bob`, '--join', await inviteOf(ann));
  const link = await inviteOf(bob);
  await starts(bob, 'joined ');
  const cat = terminal(`${prefix}-cat`);
  await inviteOf(cat);
  cat.write(`/join ${link}`);
  await starts(cat, 'joined ');
  return [ann, bob, cat];
}

async function quit(...all: Running[]): Promise<void> {
  for (const one of all) one.write('/quit');
  for (const one of all) expect(await one.ended).toEqual({ code: 0, signal: null });
}

describe('three terminals', () => {
  test('a rumor reaches pals and their pals once, and a new pal gets the latest five', async () => {
    const [ann, bob, cat] = await three('three');
    for (const [speaker, text, others] of [
      [ann, 'the walls have ears', [bob, cat]],
      [bob, 'so they say', [ann, cat]],
      [cat, 'who says?', [ann, bob]],
    ] as const) {
      speaker.write(text);
      for (const other of others) await shows(other, `» ${text}`);
    }
    expect([heardBy(ann), heardBy(bob), heardBy(cat)]).toEqual([
      ['so they say', 'who says?'],
      ['the walls have ears', 'who says?'],
      ['the walls have ears', 'so they say'],
    ]);
    for (const one of [ann, bob, cat])
      expect(await latestOf(one, 3)).toEqual(['who says?', 'so they say', 'the walls have ears']);

    const five = ['1', '2', '3', '4', '5'];
    for (const text of five) cat.write(text);
    await shows(ann, '» 5');
    const link = await (cat.write('/invite'), inviteOf(cat));
    const dan = terminal('three-dan', '--join', link);
    await shows(dan, '» 5');
    expect(heardBy(dan)).toEqual(five);
    expect(await latestOf(dan, 5)).toEqual([...five].reverse());
    await quit(dan, cat, bob, ann);
  });

  test('after a restart, a friend is still a pal and gets the rumors that he missed', async () => {
    const [ann, bob, cat] = await three('again');
    await quit(ann);
    bob.write('ann is out');
    await shows(cat, '» ann is out');
    const back = terminal('again-ann');
    await shows(back, '» ann is out');
    back.write('I am back');
    await shows(cat, '» I am back');
    back.write('/pals');
    await shows(back, `  ${(await idOf(bob)).slice(0, 8)} connected`);
    await quit(back, bob, cat);
  });
});

/** Reads the short id that it prints at its start. */
function idOf(one: Running): Promise<string> {
  const line = one.output.find((said) => said.startsWith('Your peer id is '));
  return line === undefined ? starts(one, 'Your peer id is ') : Promise.resolve(line.slice('Your peer id is '.length));
}

describe('errors', () => {
  test('a command that fails prints one line, and the app goes on', async () => {
    const [gone, ann, bob] = [terminal('gone'), terminal('bad-ann'), terminal('bad-bob')];
    const unreachable = await inviteOf(gone);
    await quit(gone);
    // A node of another test could get the free port, and would answer.
    const { port } = new URL(parseInvite(unreachable, 0).addresses[0]!);
    const holder = createServer((socket) => socket.destroy()).listen(Number(port), '127.0.0.1');
    await once(holder.unref(), 'listening');
    const own = await inviteOf(ann);
    bob.write(`/join ${own}`);
    await starts(bob, 'joined ');
    const refused: readonly (readonly [string, string])[] = [
      ['/join garbage', 'This is not an invite. Invites start with `hearsay:invite?`.'],
      ['/join', 'This is not an invite. Invites start with `hearsay:invite?`.'],
      [
        `/join ${own}`,
        'This is your own invite. Send it to a friend, or try it with another `dir` or browser profile.',
      ],
      [`/join ${unreachable}`, 'Is the other node running?'],
      ['/hops 16', 'Expected `hops` to be an integer from 0 to 15, got `16`'],
      ['x'.repeat(1_025), 'a rumor must have 1 to 1,024 characters'],
    ];
    for (const [typed, why] of refused) {
      ann.write(typed);
      expect(await starts(ann, 'Sorry: ')).toContain(why);
    }
    holder.close();
    ann.write('once');
    ann.write('once');
    expect(await starts(ann, 'Sorry: ')).toBe('Sorry: that is already the latest rumor');
    ann.write('/dance');
    expect(await starts(ann, 'Type a line')).toBe('Type a line to spread it, or:');
    ann.write('at last');
    await shows(bob, '» at last');
    expect(heardBy(bob)).toEqual(['once', 'at last']);
    // The end of the input also ends the app.
    for (const one of [ann, bob]) one.hangUp();
    for (const one of [ann, bob]) expect([await one.ended, one.errors]).toEqual([{ code: 0, signal: null }, '']);
  });

  test('bad options and a directory in use end the app with exit code 1', async () => {
    const ann = terminal('start-ann');
    await inviteOf(ann);
    const failing = [
      terminal('start-bob', '--listen', 'tcp:7701'),
      terminal('start-ann'),
      terminal('start-bob', '--lisen', 'ws://127.0.0.1:0'),
    ];
    const endings = await Promise.all(failing.map(({ ended }) => ended));
    expect(endings).toEqual(failing.map(() => ({ code: 1, signal: null })));
    expect(
      failing.map(({ errors }) =>
        errors
          .trimEnd()
          .split('\n')
          .map((line) => line.split(':')[0]),
      ),
    ).toEqual([['HEARSAY_BAD_ADDRESS'], ['HEARSAY_LOCKED'], ['ERR_PARSE_ARGS_UNKNOWN_OPTION']]);
    await quit(ann);
  });

  test('an unknown example prints the usage', async () => {
    const unknown = spawnModule('scripts/example.js', ['rumours']);
    expect(await unknown.ended).toEqual({ code: 2, signal: null });
    expect(unknown.errors).toMatch(/^usage: npm run example -- <behind-a-relay\|.*\|rumors\|/);
  });
});
